// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import java.security.cert.CertificateException;

/** A server showed a certificate that its client does not believe; the message says why, of the server as the subject. */
public final class UntrustedCertificateException extends CertificateException {

    private static final long serialVersionUID = 1L;

    UntrustedCertificateException(String message, Throwable cause) {
        super(message, cause);
    }
}
