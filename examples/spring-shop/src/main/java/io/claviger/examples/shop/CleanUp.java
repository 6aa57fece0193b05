package io.claviger.examples.shop;

import io.claviger.spring.Locked;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** Deletes the report every night. All instances start this job, and it succeeds in one of them. */
@Component
public class CleanUp {
    private final JdbcClient database;

    CleanUp(JdbcClient database) {
        this.database = database;
    }

    @Scheduled(cron = "0 0 3 * * *")
    @Locked(value = "clean-up", oncePer = "schedule", atMost = "1h", recordErrorMessages = true)
    public void run() {
        database.sql("DELETE FROM page").update();
    }
}
