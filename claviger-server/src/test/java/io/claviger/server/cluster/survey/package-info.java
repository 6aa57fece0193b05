@NullMarked
package io.claviger.server.cluster.survey;

import org.jspecify.annotations.NullMarked;
