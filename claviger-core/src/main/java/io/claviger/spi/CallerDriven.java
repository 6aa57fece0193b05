package io.claviger.spi;

/** A future whose response is normally received by the thread that waits for it. */
public interface CallerDriven {

    /**
     * Notifies the backend that no thread will wait for this future. So the backend must receive the response itself.
     */
    void noThreadWaits();
}
