package io.claviger.engine;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ActorNameQualifierTest {
    @Test
    void A8_anActorHasItsIdentityIfThatFits_andIsShownWithoutIt() {
        assertThat(ActorNameQualifier.qualify("billing", "job")).isNotEqualTo(ActorNameQualifier.qualify("ops", "job"));
        assertThat(ActorNameQualifier.unqualify(ActorNameQualifier.qualify("billing", "job")))
                .isEqualTo("job");
        String longest = "x".repeat(EngineLimits.MAX_ACTOR_LENGTH);
        assertThat(ActorNameQualifier.qualify("billing", longest)).isEqualTo(longest);
    }
}
