package io.claviger.dynamodb.aws;

import io.claviger.RejectedException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/** Reads the file of CAs that boto3 and the AWS CLI trust. */
final class CaBundleLoader {
    private CaBundleLoader() {}

    /**
     * Returns the trust managers; empty = those of the JVM.
     *
     * @throws RejectedException if the file that a setting of AWS names has no certificates
     */
    static Optional<TrustManager[]> load(AwsEnvironment environment, Consumer<String> warnings) {
        boolean ownStore = environment.property("javax.net.ssl.trustStore").isPresent();
        return environment
                .variable("AWS_CA_BUNDLE")
                .or(() -> environment.boto3Profile().get("ca_bundle"))
                .or(() -> environment.profile().get("ca_bundle"))
                .map(bundle -> read(environment, bundle, ownStore))
                .or(() -> loadRequestsBundle(environment, warnings));
    }

    /** This variable may be meant for other servers than those of AWS. Python's requests also accepts a directory. */
    private static Optional<TrustManager[]> loadRequestsBundle(AwsEnvironment environment, Consumer<String> warnings) {
        try {
            return environment.variable("REQUESTS_CA_BUNDLE").map(bundle -> read(environment, bundle, true));
        } catch (RejectedException invalid) {
            warnings.accept(invalid.getMessage() + ". Using the JDK's CAs. To choose others, set AWS_CA_BUNDLE");
            return Optional.empty();
        }
    }

    private static TrustManager[] read(AwsEnvironment environment, AwsSetting bundle, boolean includeJvmCas) {
        try (InputStream pem = Files.newInputStream(environment.path(bundle.value()))) {
            List<Certificate> trusted =
                    new ArrayList<>(CertificateFactory.getInstance("X.509").generateCertificates(pem));
            if (trusted.isEmpty()) {
                throw new CertificateException("it has no certificate");
            }
            if (includeJvmCas) {
                for (TrustManager jvmManager : managers(null)) {
                    if (jvmManager instanceof X509TrustManager x509) {
                        trusted.addAll(List.of(x509.getAcceptedIssuers()));
                    }
                }
            }
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            for (int i = 0; i < trusted.size(); i++) {
                store.setCertificateEntry("ca-" + i, trusted.get(i));
            }
            return managers(store);
        } catch (IOException | GeneralSecurityException invalid) {
            String why = invalid instanceof NoSuchFileException ? "there is no such file" : invalid.getMessage();
            throw new RejectedException(bundle + " is not a file of certificates in PEM: " + why);
        }
    }

    private static TrustManager[] managers(@Nullable KeyStore store) throws GeneralSecurityException {
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return factory.getTrustManagers();
    }
}
