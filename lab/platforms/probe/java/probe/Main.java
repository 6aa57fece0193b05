package probe;

import io.claviger.LockClient;
import io.claviger.ldlm.LdlmClient;

/** Takes a lock at each address, which may also be {@code ldlm:HOST:PORT}. Prints "ADDRESS ok", or the address and the error. */
public final class Main {
    private Main() {}

    public static void main(String[] addresses) {
        for (String address : addresses) {
            try {
                lock(address);
                System.out.println(address + " ok");
            } catch (Exception | LinkageError failed) {
                System.out.println(address + " " + failed);
                failed.printStackTrace();
            }
        }
    }

    private static void lock(String address) throws InterruptedException {
        if (address.startsWith("ldlm:")) {
            try (LdlmClient client = LdlmClient.connect(address.substring("ldlm:".length()))) {
                client.lock("probe").unlock();
            }
        } else {
            try (LockClient client = LockClient.connect(address)) {
                client.runLocked("probe", lease -> lease.checkpoint());
            }
        }
    }
}
