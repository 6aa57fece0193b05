package io.claviger.lab.crash;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/** Chooses from a list in a random order. Each element is chosen once before any is repeated. */
final class ShuffleBag<T> {
    private final List<T> all;
    private final Random random;
    private final List<T> left = new ArrayList<>();

    ShuffleBag(List<T> all, long seed) {
        this.all = List.copyOf(all);
        this.random = new Random(seed);
    }

    T next() {
        if (left.isEmpty()) {
            left.addAll(all);
            Collections.shuffle(left, random);
        }
        return left.remove(0);
    }
}
