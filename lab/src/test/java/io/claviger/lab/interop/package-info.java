@NullMarked
package io.claviger.lab.interop;

import org.jspecify.annotations.NullMarked;
