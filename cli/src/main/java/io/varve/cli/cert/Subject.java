// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cert;

import io.varve.cli.CommandFailure;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.Extensions;
import org.bouncycastle.asn1.x509.ExtensionsGenerator;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.pkcs.PKCS10CertificationRequest;
import org.bouncycastle.util.IPAddress;

/**
 * The subject of a certificate: a node or a client. <i>Immutable.</i>
 *
 * @param node the node id, or 0 for a client
 * @param hosts the node's host names and IP addresses
 */
public record Subject(String name, int node, List<String> hosts) {

    private static final String NODE = "varve:node:";
    private static final Pattern HOST = Pattern.compile("[A-Za-z0-9*_][A-Za-z0-9._-]*");

    public static Subject node(int id, List<String> hosts) {
        if (id < 1) {
            throw CommandFailure.usage(
                    "node ids begin at 1, but the id is " + id, "list the node ids with varve broker list");
        }
        return new Subject(
                "varve node " + id, id, hosts.stream().map(Subject::host).toList());
    }

    static Subject client(String name) {
        if (!name.matches("[\\p{L}\\d][\\p{L}\\d._@-]{0,63}")) {
            throw CommandFailure.usage(
                    "'" + name + "' is not a valid name for a client certificate",
                    "use up to 64 letters, digits and . _ @ -");
        }
        return new Subject(name, 0, List.of());
    }

    /** Extracts the subject from a signing request. Other requested attributes are not copied to the certificate. */
    static Subject of(PKCS10CertificationRequest request) throws UnknownHostException {
        GeneralNames names =
                GeneralNames.fromExtensions(request.getRequestedExtensions(), Extension.subjectAlternativeName);
        List<String> hosts = new ArrayList<>();
        int node = 0;
        for (GeneralName name : names == null ? new GeneralName[0] : names.getNames()) {
            String text = name.getName().toString();
            if (name.getTagNo() == GeneralName.iPAddress) {
                hosts.add(InetAddress.getByAddress(
                                ASN1OctetString.getInstance(name.getName()).getOctets())
                        .getHostAddress());
            } else if (name.getTagNo() == GeneralName.dNSName) {
                hosts.add(text);
            } else if (text.matches(NODE + "\\d{1,9}")) {
                node = Integer.parseInt(text.substring(NODE.length()));
            }
        }
        var common = request.getSubject().getRDNs(BCStyle.CN);
        return node > 0
                ? node(node, hosts)
                : client(
                        common.length == 0
                                ? ""
                                : common[0].getFirst().getValue().toString());
    }

    private static String host(String text) {
        String host = text.strip().replaceAll("^\\[|]$", "");
        if (!IPAddress.isValid(host) && !HOST.matcher(host).matches()) {
            throw CommandFailure.usage(
                    "'" + text + "' is not a host name or an IP address",
                    "write host names and addresses without a port: log-1.example,10.0.0.1");
        }
        return host;
    }

    /** Returns the key usages and, for a node, the subject alternative names. */
    Extensions extensions() throws IOException {
        ExtensionsGenerator all = new ExtensionsGenerator();
        all.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature));
        all.addExtension(
                Extension.extendedKeyUsage,
                false,
                node == 0
                        ? new ExtendedKeyUsage(KeyPurposeId.id_kp_clientAuth)
                        : new ExtendedKeyUsage(
                                new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth}));
        if (node > 0) {
            List<GeneralName> names = new ArrayList<>();
            names.add(new GeneralName(GeneralName.uniformResourceIdentifier, NODE + node));
            hosts.forEach(host -> names.add(
                    new GeneralName(IPAddress.isValid(host) ? GeneralName.iPAddress : GeneralName.dNSName, host)));
            all.addExtension(
                    Extension.subjectAlternativeName, false, new GeneralNames(names.toArray(GeneralName[]::new)));
        }
        return all.generate();
    }

    /** Returns the subdirectory for this subject's files. */
    Path outputDirectory(Path directory) {
        return directory.resolve(node == 0 ? "client-" + name : "node-" + node);
    }

    @Override
    public String toString() {
        return node == 0 ? "the client CN=" + name : "node " + node + " at " + String.join(", ", hosts);
    }
}
