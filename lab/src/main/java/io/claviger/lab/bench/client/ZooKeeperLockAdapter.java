package io.claviger.lab.bench.client;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryOneTime;

/** Curator's {@link InterProcessMutex} on ZooKeeper. All threads share a session, which stays with the given node. */
final class ZooKeeperLockAdapter implements LockServiceAdapter {
    private static final int RETRY_MILLIS = 100;

    private final CuratorFramework curator;

    ZooKeeperLockAdapter(int port) {
        curator = CuratorFrameworkFactory.builder()
                .connectString("127.0.0.1:" + port)
                .ensembleTracker(false)
                .retryPolicy(new RetryOneTime(RETRY_MILLIS))
                .build();
        curator.start();
    }

    @Override
    public ThreadLock open(String name) {
        return new CuratorThreadLock(new InterProcessMutex(curator, "/" + name));
    }

    @Override
    public void close() {
        curator.close();
    }

    private record CuratorThreadLock(InterProcessMutex mutex) implements ThreadLock {
        @Override
        public void acquire() throws InterruptedException {
            try {
                mutex.acquire();
            } catch (InterruptedException stopped) {
                throw stopped;
            } catch (Exception failed) {
                throw new IllegalStateException(failed);
            }
        }

        @Override
        public void release() {
            try {
                mutex.release();
            } catch (Exception failed) {
                throw new IllegalStateException(failed);
            }
        }

        @Override
        public void close() {
            // A lock that is still held ends with the session.
        }
    }
}
