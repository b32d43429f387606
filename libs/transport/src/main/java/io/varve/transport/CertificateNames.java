// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.util.NetUtil;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.OptionalInt;
import javax.security.auth.x500.X500Principal;

/** Whom a certificate is for. *Immutable.* */
public final class CertificateNames {
    /** Before a node's number, in a URI. */
    private static final String NODE = "varve:node:";

    // what Java calls kinds of names
    private static final int DNS = 2;
    private static final int URI = 6;
    private static final int ADDRESS = 7;

    private final List<String> hosts = new ArrayList<>();
    private OptionalInt node = OptionalInt.empty();

    private CertificateNames(Collection<List<?>> names) {
        for (List<?> name : names) {
            int kind = (Integer) name.get(0);
            String text = String.valueOf(name.get(1));
            if (kind == DNS || kind == ADDRESS) {
                hosts.add(text);
            } else if (kind == URI && text.matches(NODE + "[1-9][0-9]{0,8}")) {
                node = OptionalInt.of(Integer.parseInt(text.substring(NODE.length())));
            }
        }
    }

    /** Of one whose names cannot be read it is for nobody. */
    public static CertificateNames of(X509Certificate certificate) {
        try {
            Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            return new CertificateNames(names == null ? List.of() : names);
        } catch (CertificateParsingException e) {
            return new CertificateNames(List.of());
        }
    }

    /** The number of the node that it is for, if it is for one. */
    public OptionalInt node() {
        return node;
    }

    /** Names and addresses, for people. */
    public String hosts() {
        return hosts.isEmpty() ? "no host" : String.join(", ", hosts);
    }

    List<String> hostList() {
        return List.copyOf(hosts);
    }

    /** Whether those believe it who reach somebody by this name or address. */
    public boolean covers(String host) {
        return hosts.stream().anyMatch(name -> isSame(name, host));
    }

    private static boolean isSame(String name, String host) {
        byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
        if (address != null) {
            return Arrays.equals(address, NetUtil.createByteArrayFromIpAddressString(name));
        }
        int dot = host.indexOf('.');
        return name.equalsIgnoreCase(host)
                || (name.startsWith("*.") && dot > 0 && host.substring(dot).equalsIgnoreCase(name.substring(1)));
    }

    /** The common name alone, if there is one. */
    static String common(X500Principal who) {
        for (String part : who.getName().split(",", -1)) {
            if (part.startsWith("CN=")) {
                return part.substring(3);
            }
        }
        return who.getName();
    }

    static List<String> subjects(X509Certificate[] certificates) {
        return Arrays.stream(certificates)
                .map(one -> common(one.getSubjectX500Principal()))
                .sorted()
                .toList();
    }

    /** The authority at the top of a chain, for people. */
    public static String issuer(List<X509Certificate> chain) {
        return common(chain.get(chain.size() - 1).getIssuerX500Principal());
    }
}
