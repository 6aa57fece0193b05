@NullMarked
package io.claviger.cli.top;

import org.jspecify.annotations.NullMarked;
