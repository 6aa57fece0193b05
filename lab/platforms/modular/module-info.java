/** An application that requires only the modules that its own code names. */
module probe {
    requires io.claviger.core;
    requires io.claviger.fence;
    requires io.claviger.ldlm;
    requires io.claviger.micrometer;
    requires io.claviger.shedlock;
    requires jakarta.servlet;
    requires micrometer.core;
    requires net.javacrumbs.shedlock.core;

    provides io.claviger.spi.LockBackendProvider with
            probe.OwnProvider;
}
