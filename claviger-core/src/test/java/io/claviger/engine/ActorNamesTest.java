package io.claviger.engine;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ActorNamesTest {
    @Test
    void A8_anActorHasItsIdentityIfThatFits_andIsShownWithoutIt() {
        assertThat(ActorNames.of("billing", "job")).isNotEqualTo(ActorNames.of("ops", "job"));
        assertThat(ActorNames.shown(ActorNames.of("billing", "job"))).isEqualTo("job");
        String longest = "x".repeat(Limits.MAX_ACTOR_LENGTH);
        assertThat(ActorNames.of("billing", longest)).isEqualTo(longest);
    }
}
