package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SocketSharingPolicyTest {
    private final SocketSharingPolicy sharing = new SocketSharingPolicy();

    private void waitAlone(int times) {
        for (int i = 0; i < times; i++) {
            assertThat(sharing.beginWait()).isTrue();
            assertThat(sharing.countWaitAlone()).isTrue();
            sharing.endWait();
        }
    }

    @Test
    void aSingleCallerReadsTheSocketWhileItWaits() {
        assertThat(sharing.isReadByCaller()).isFalse();
        assertThat(sharing.beginWait()).isTrue();
        assertThat(sharing.isReadByCaller()).isTrue();
        assertThat(sharing.beginWait()).isFalse();
        assertThat(sharing.share()).isTrue();
        assertThat(sharing.isReadByCaller()).isFalse();
    }

    @Test
    void callersGetTheSocketBackAfter64WaitsAlone() {
        for (int round = 0; round < 2; round++) {
            assertThat(sharing.share()).isTrue();
            waitAlone(64);
            assertThat(sharing.isShared()).isTrue();
            waitAlone(1);
            assertThat(sharing.isShared()).isFalse();
        }
    }

    @Test
    void anotherNeedForTheBackgroundThreadRestartsTheCount() {
        sharing.share();
        waitAlone(64);
        assertThat(sharing.share()).isFalse();
        waitAlone(64);
        assertThat(sharing.isShared()).isTrue();
        waitAlone(1);
        assertThat(sharing.isShared()).isFalse();
    }

    @Test
    void aThreadThatBeginsToWaitDuringTheSwitchIsNoticed() {
        sharing.share();
        waitAlone(64);
        assertThat(sharing.beginWait()).isTrue();
        assertThat(sharing.beginWait()).isFalse();
        assertThat(sharing.countWaitAlone()).isFalse();
        assertThat(sharing.share()).isTrue();
    }
}
