package io.claviger.lab;

import java.io.IOException;
import java.util.List;

/** The CPU time used so far by this JVM, by the measured server, and by all programs of the machine. */
public record CpuUsage(long clientNanos, long serverNanos, long machineNanos) {

    public static CpuUsage now(long serverPid) throws IOException {
        return now(List.of(serverPid));
    }

    /** Counts several processes as the server, such as the nodes of a cluster. */
    public static CpuUsage now(List<Long> serverPids) throws IOException {
        long serverNanos = 0;
        for (long pid : serverPids) {
            serverNanos += CpuTimeReader.withChildren(pid);
        }
        return new CpuUsage(CpuTimeReader.of(ProcessHandle.current()), serverNanos, CpuTimeReader.machine());
    }

    public CpuUsage since(CpuUsage before) {
        return new CpuUsage(
                clientNanos - before.clientNanos, serverNanos - before.serverNanos, machineNanos - before.machineNanos);
    }

    /** Adds the CPU time for each operation, and the share of the machine that other programs used. */
    public void describe(BenchmarkResult line, String unit, long operations, double seconds) {
        double all = seconds * 1e9 * Runtime.getRuntime().availableProcessors();
        line.put("client_cpu_us_per_" + unit, clientNanos / 1e3 / operations)
                .put("server_cpu_us_per_" + unit, serverNanos / 1e3 / operations)
                .put("foreign_cpu", Math.max(0, machineNanos - clientNanos - serverNanos) / all);
    }
}
