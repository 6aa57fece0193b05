package io.claviger.internal;

/**
 * Marks Claviger's own providers of backends, which {@code LockClient.connect} loads by name. Their artifacts list them as
 * services of this type, so that a tool that removes unused classes keeps them.
 */
public interface BundledProvider {}
