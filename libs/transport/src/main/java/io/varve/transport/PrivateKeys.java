// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.List;

/** Keys in the three forms that tools write. Java reads PKCS#8 only; the older ones are the same key without its wrapping. Stateless. */
final class PrivateKeys {
    private static final List<String> KINDS = List.of("RSA", "EC", "EdDSA");
    private static final int SEQUENCE = 0x30;
    private static final int OCTETS = 0x04;

    /** In an EC key: which curve it is of. */
    private static final int CURVE = 0xa0;

    private static final byte[] VERSION = {0x02, 0x01, 0x00};
    private static final byte[] RSA = {
        0x06, 0x09, 0x2a, (byte) 0x86, 0x48, (byte) 0x86, (byte) 0xf7, 0x0d, 0x01, 0x01, 0x01, 0x05, 0x00
    };
    private static final byte[] EC = {0x06, 0x07, 0x2a, (byte) 0x86, 0x48, (byte) 0xce, 0x3d, 0x02, 0x01};

    private PrivateKeys() {}

    /** @param label of the PEM block */
    static PrivateKey of(String label, byte[] der) throws GeneralSecurityException {
        return switch (label) {
            case "RSA PRIVATE KEY" -> ofAnyKind(wrapped(der, RSA, new byte[0]));
            case "EC PRIVATE KEY" -> ofAnyKind(wrapped(der, EC, curve(der)));
            default -> ofAnyKind(der);
        };
    }

    private static PrivateKey ofAnyKind(byte[] pkcs8) throws GeneralSecurityException {
        InvalidKeySpecException last = new InvalidKeySpecException("the key type is unknown");
        for (String kind : KINDS) {
            try {
                return KeyFactory.getInstance(kind).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
            } catch (InvalidKeySpecException e) {
                last = e;
            }
        }
        throw last;
    }

    private static byte[] wrapped(byte[] key, byte[] algorithm, byte[] parameters) {
        return tagged(SEQUENCE, VERSION, tagged(SEQUENCE, algorithm, parameters), tagged(OCTETS, key));
    }

    private static byte[] tagged(int tag, byte[]... parts) {
        int length = 0;
        for (byte[] part : parts) {
            length += part.length;
        }
        var out = new ByteArrayOutputStream(length + 4);
        out.write(tag);
        if (length < 0x80) {
            out.write(length);
        } else if (length < 0x100) {
            out.write(0x81);
            out.write(length);
        } else {
            out.write(0x82);
            out.write(length >> 8);
            out.write(length);
        }
        for (byte[] part : parts) {
            out.writeBytes(part);
        }
        return out.toByteArray();
    }

    private static byte[] curve(byte[] key) throws InvalidKeySpecException {
        ByteBuffer elements = element(ByteBuffer.wrap(key));
        while (elements.hasRemaining()) {
            boolean found = (elements.get(elements.position()) & 0xff) == CURVE;
            ByteBuffer content = element(elements);
            if (found) {
                byte[] curve = new byte[content.remaining()];
                content.get(curve);
                return curve;
            }
        }
        throw new InvalidKeySpecException("the key does not name its curve");
    }

    /** The content of the next element, which is passed over. */
    private static ByteBuffer element(ByteBuffer bytes) throws InvalidKeySpecException {
        if (bytes.remaining() < 2) {
            throw new InvalidKeySpecException("the key is truncated");
        }
        bytes.get();
        int length = bytes.get() & 0xff;
        if (length > 0x80) {
            int lengthBytes = length - 0x80;
            if (lengthBytes > 3 || lengthBytes > bytes.remaining()) {
                throw new InvalidKeySpecException("the key contains an invalid length");
            }
            length = 0;
            for (int i = 0; i < lengthBytes; i++) {
                length = (length << 8) | (bytes.get() & 0xff);
            }
        }
        if (length > bytes.remaining()) {
            throw new InvalidKeySpecException("the key is truncated");
        }
        ByteBuffer content = bytes.slice(bytes.position(), length);
        bytes.position(bytes.position() + length);
        return content;
    }
}
