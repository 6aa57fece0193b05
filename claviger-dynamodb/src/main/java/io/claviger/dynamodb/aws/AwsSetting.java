package io.claviger.dynamodb.aws;

/**
 * The value of a setting of AWS, with its source.
 *
 * @param name the source as a message names it, such as {@code AWS_REGION} or {@code region of the profile 'prod'}
 */
public record AwsSetting(String name, String value) {
    /** Returns the name and the value. Not for secrets. */
    @Override
    public String toString() {
        return name + " ('" + value + "')";
    }
}
