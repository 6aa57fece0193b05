package io.claviger.tls;

import java.io.ByteArrayOutputStream;

/** Encodes DER, the binary form of keys and certificates (ITU-T X.690). The JDK has no public API for it. */
public final class DerEncoder {
    /** The tag of a number. */
    public static final int INTEGER = 0x02;

    /** The tag of bits. */
    public static final int BIT_STRING = 0x03;

    /** The tag of bytes. */
    public static final int OCTET_STRING = 0x04;

    /** The tag of an element that contains others. */
    public static final int SEQUENCE = 0x30;

    private DerEncoder() {}

    /** Returns an element. Its content is the parts, one after the other. */
    public static byte[] element(int tag, byte[]... parts) {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            body.writeBytes(part);
        }
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        // DER allows only the shortest form of a length.
        if (body.size() >= 0x80) {
            int bytes = (Integer.SIZE - Integer.numberOfLeadingZeros(body.size()) + Byte.SIZE - 1) / Byte.SIZE;
            out.write(0x80 | bytes);
            for (int i = bytes - 1; i > 0; i--) {
                out.write(body.size() >> (i * Byte.SIZE));
            }
        }
        out.write(body.size());
        out.writeBytes(body.toByteArray());
        return out.toByteArray();
    }
}
