// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import io.varve.broker.oidc.OidcSettings;
import io.varve.broker.security.CertificatePrincipals;
import io.varve.kafka.security.SslPrincipalRules;

/** The setting that maps the names of client certificates. */
public final class CertificateKeys {
    private static final String DEFAULT = "DEFAULT";

    static final SettingKey<String> MAPPING_RULES = new SettingKey<>(
            "ssl.principal.mapping.rules",
            CertificateKeys::checked,
            DEFAULT,
            false,
            "",
            "a comma-separated list of DEFAULT and RULE:PATTERN/REPLACEMENT/[LU]",
            "Maps the subject of a client certificate to its name, as in Kafka. The first matching rule decides, and a"
                    + " certificate that matches none is refused. Use the same rules on every node.");

    private CertificateKeys() {}

    private static String checked(String text) {
        String rules = text.isBlank() ? DEFAULT : text.strip();
        var unused = new SslPrincipalRules(rules);
        return rules;
    }

    /** A node without single sign-on reserves the default prefix, so that enabling it changes no name. */
    public static CertificatePrincipals names(SecurityConfig security) {
        String rules = security.mappingRules();
        OidcSettings oidc = security.oidc();
        return rules.equals(DEFAULT)
                ? CertificatePrincipals.SUBJECTS
                : new CertificatePrincipals(
                        new SslPrincipalRules(rules)::name,
                        oidc == null ? OidcSettings.DEFAULT_PRINCIPAL_PREFIX : oidc.principalPrefix());
    }
}
