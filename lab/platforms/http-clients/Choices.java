import org.springframework.boot.http.client.ClientHttpRequestFactoryBuilder;
import org.springframework.boot.http.client.reactive.ClientHttpConnectorBuilder;
import software.amazon.awssdk.core.internal.http.loader.DefaultSdkAsyncHttpClientBuilder;
import software.amazon.awssdk.core.internal.http.loader.DefaultSdkHttpClientBuilder;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.async.SdkAsyncHttpClient;

/** Prints the HTTP clients that Spring Boot and, with an argument, the AWS SDK choose. See ../http_clients.py. */
public final class Choices {
    private Choices() {}

    public static void main(String[] args) {
        print("RestClient", ClientHttpRequestFactoryBuilder.detect().build().getClass().getSimpleName());
        print("WebClient", ClientHttpConnectorBuilder.detect().build().getClass().getSimpleName());
        if (args.length > 0) {
            // The clients of all services use these builders.
            try (SdkHttpClient blocking = new DefaultSdkHttpClientBuilder().build();
                    SdkAsyncHttpClient async = new DefaultSdkAsyncHttpClientBuilder().build()) {
                print("SDK", blocking.clientName());
                print("asynchronous SDK", async.clientName());
            }
        }
    }

    private static void print(String user, String client) {
        System.out.println("chosen for " + user + ": " + client);
    }
}
