package io.claviger.cli.doctor;

import io.claviger.cli.certs.SubjectAltNames;
import io.claviger.cli.output.LockFormatter;
import io.claviger.internal.text.ShellWords;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks the dates and the names of a certificate. */
final class CertificateCheck {
    /** The warning comes this long before a certificate expires. */
    static final Duration NOTICE = Duration.ofDays(30);

    private final FindingsPrinter findings;

    CertificateCheck(FindingsPrinter findings) {
        this.findings = findings;
    }

    /**
     * Checks a certificate.
     *
     * @param whose states in a message whose certificate it is
     * @param hosts the names that it must have
     * @return whether it has no fault
     */
    @SuppressWarnings("JavaUtilDate") // X509Certificate returns a java.util.Date.
    boolean check(String whose, X509Certificate certificate, List<String> hosts) {
        int before = findings.faults();
        Instant now = Instant.now();
        Instant end = certificate.getNotAfter().toInstant();
        Instant start = certificate.getNotBefore().toInstant();
        if (end.isBefore(now)) {
            findings.fault(
                    "The certificate of " + whose + " expired on " + day(end) + ". " + renew(certificate, Stream.of()));
        } else if (end.isBefore(now.plus(NOTICE))) {
            findings.fault("The certificate of " + whose + " expires in "
                    + LockFormatter.counted(Duration.between(now, end).toDays(), "day") + ". "
                    + renew(certificate, Stream.of()));
        } else if (start.isAfter(now)) {
            findings.fault("The certificate of " + whose + " is not valid before " + day(start)
                    + ". Check the clock of this host.");
        }
        SubjectAltNames names = SubjectAltNames.of(certificate);
        List<String> missing =
                hosts.stream().filter(host -> !names.covers(host)).toList();
        if (!missing.isEmpty()) {
            String known = String.join(", ", names.given());
            findings.fault("The certificate of " + whose + " is for " + (known.isEmpty() ? "no host" : known)
                    + ", not for " + String.join(", ", missing) + ". Use a name that it has, or get another one. "
                    + renew(certificate, Stream.concat(names.given().stream(), missing.stream())));
        }
        return findings.faults() == before;
    }

    private static LocalDate day(Instant time) {
        return LocalDate.ofInstant(time, ZoneId.systemDefault());
    }

    /** Describes how to replace a certificate. Claviger can only replace those of its own CA. */
    private static String renew(X509Certificate certificate, Stream<String> hosts) {
        return certificate.getIssuerX500Principal().getName().equals("CN=Claviger authority")
                ? "On the server: claviger certs renew"
                        + hosts.map(host -> " " + ShellWords.word(host)).collect(Collectors.joining())
                : "Get a new one from the CA that signed it.";
    }
}
