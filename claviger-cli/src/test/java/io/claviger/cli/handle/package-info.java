@NullMarked
package io.claviger.cli.handle;

import org.jspecify.annotations.NullMarked;
