package io.claviger.examples.booking;

import io.claviger.fence.Receipts;
import io.claviger.spring.Locked;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** Deletes old receipts every night, which frees their keys. */
@Component
public class ReceiptTrimmer {
    private final DataSource dataSource;

    ReceiptTrimmer(DataSource dataSource) {
        this.dataSource = dataSource;
    }

    @Scheduled(cron = "0 0 4 * * *")
    @Locked(value = "trim-receipts", skip = true)
    public void trim() throws SQLException {
        Receipts.in(dataSource).trim(Duration.ofDays(90));
    }
}
