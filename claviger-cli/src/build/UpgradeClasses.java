import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.util.Collections;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Opcodes;

/**
 * Copies a jar, and converts its class files to the format of Java 8. The instructions stay the same.
 *
 * <p>picocli's classes have the format of Java 5. Java verifies such classes at every start, even if they are in a
 * class archive. It also leaves the lambdas that use them out of the archive.
 *
 * <p>Arguments: the jar, which must also be on the class path, and the copy.
 */
final class UpgradeClasses {
    /** The Apache License requires a notice of the change. */
    private static final String NOTICE = "Claviger's build has converted the classes of this jar to the format of Java 8.\n";

    /** A fixed time, so that each build makes the same bytes. */
    private static final LocalDateTime TIME = LocalDateTime.of(2000, 1, 1, 0, 0);

    private UpgradeClasses() {}

    public static void main(String[] args) throws IOException {
        try (ZipFile jar = new ZipFile(args[0]);
                ZipOutputStream copy = new ZipOutputStream(Files.newOutputStream(Path.of(args[1])))) {
            for (ZipEntry entry : Collections.list(jar.entries())) {
                byte[] bytes = jar.getInputStream(entry).readAllBytes();
                String name = entry.getName();
                boolean isClass = name.endsWith(".class") && !name.startsWith("META-INF/");
                add(copy, name, isClass ? upgraded(bytes) : bytes);
            }
            add(copy, "META-INF/NOTICE-claviger.txt", NOTICE.getBytes(StandardCharsets.UTF_8));
        }
    }

    private static void add(ZipOutputStream jar, String name, byte[] bytes) throws IOException {
        ZipEntry entry = new ZipEntry(name);
        entry.setTimeLocal(TIME);
        jar.putNextEntry(entry);
        jar.write(bytes);
    }

    private static byte[] upgraded(byte[] classFile) {
        // The newer format lists the types of the variables at each branch. ASM computes these frames.
        ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_FRAMES);
        ClassVisitor newVersion = new ClassVisitor(Opcodes.ASM9, writer) {
            @Override
            public void visit(int version, int access, String name, String type, String parent, String[] interfaces) {
                super.visit(Opcodes.V1_8, access, name, type, parent, interfaces);
            }
        };
        new ClassReader(classFile).accept(newVersion, 0);
        return writer.toByteArray();
    }
}
