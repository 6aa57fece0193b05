package io.claviger.spring;

import io.claviger.fixtures.server.JobScenarios;
import io.claviger.spring.autoconfigure.ClavigerAutoConfiguration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/** Runs the shared scenarios of jobs with {@link Locked}, each host as an application with the starter's own client. */
@Tag("full")
class JobScenariosOfSpringTest extends JobScenarios {
    static class CalledJobs {
        private final InProcessHost host;

        CalledJobs(InProcessHost host) {
            this.host = host;
        }

        @Locked(value = NAME, once = "k", keep = "${keep}", maxWait = "${timeout}")
        public void keyed() {
            host.work();
        }

        @Scheduled(cron = "-", zone = "${zone}")
        @Locked(value = NAME, oncePer = "day", maxWait = "${timeout}")
        public void daily() {
            host.work();
        }
    }

    static class WithOneAttempt extends CalledJobs {
        WithOneAttempt(InProcessHost host) {
            super(host);
        }

        @Override
        @Locked(value = NAME, once = "k", attempts = 1)
        public void keyed() {
            super.keyed();
        }
    }

    static class NightlyJob {
        private final InProcessHost host;

        NightlyJob(InProcessHost host) {
            this.host = host;
        }

        @Scheduled(cron = "0 0 3 * * *", zone = "${zone}")
        @Locked(value = NAME, oncePer = "schedule")
        public void nightly() {
            host.work();
        }
    }

    @EnableScheduling
    static class ScheduledJob {
        private final InProcessHost host;

        ScheduledJob(InProcessHost host) {
            this.host = host;
        }

        @Scheduled(initialDelay = 0, zone = "${zone}")
        @Locked(value = NAME, oncePer = "day")
        public void daily() {
            host.work();
        }
    }

    @Override
    protected String caller() {
        return "spring";
    }

    @Override
    protected Host start(Start start) {
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        InProcessHost host = new InProcessHost() {
            @Override
            protected boolean isBusy(Throwable failure) {
                return failure instanceof LockBusyException;
            }

            @Override
            public void shutDown() {
                context.close();
            }
        };
        Map<String, Object> properties = Map.of(
                "claviger.url", start.url(),
                "zone", "GMT" + start.zone().getId().replace("Z", ""),
                "keep", start.time("keep").map(time -> time.toMillis() + "ms").orElse(""),
                "timeout",
                        start.time("timeout")
                                .map(time -> time.toMillis() + "ms")
                                .orElse(""));
        context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("scenario", properties));
        context.registerBean(InProcessHost.class, () -> host);
        context.registerBean(ThreadPoolTaskScheduler.class, () -> {
            ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler();
            scheduler.setErrorHandler(host::failed);
            return scheduler;
        });
        boolean isScheduled = start.has("daily") && !start.has("timeout");
        Class<?> called = "1".equals(start.options().get("attempts")) ? WithOneAttempt.class : CalledJobs.class;
        Class<?> other = start.has("nightly") ? NightlyJob.class : called;
        context.register(isScheduled ? ScheduledJob.class : other, ClavigerAutoConfiguration.class);
        context.refresh();
        if (start.has("nightly")) {
            host.call(context.getBean(NightlyJob.class)::nightly);
        } else if (!isScheduled) {
            CalledJobs jobs = context.getBean(CalledJobs.class);
            host.call(start.has("daily") ? jobs::daily : jobs::keyed);
        }
        return host;
    }
}
