/** The shop's web service for bookings, which is the example of {@code docs/exactly-once.md}. */
@NullMarked
package io.claviger.examples.booking;

import org.jspecify.annotations.NullMarked;
