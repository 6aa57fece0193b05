/** The programs of {@code lab/receipt-trial} and {@code lab/bench/receipts}. */
@NullMarked
package io.claviger.lab.receipts;

import org.jspecify.annotations.NullMarked;
