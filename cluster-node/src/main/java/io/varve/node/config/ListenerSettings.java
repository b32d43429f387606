// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import io.varve.node.config.ListenerConfig.Admission;
import io.varve.node.config.ListenerConfig.Protocol;
import io.varve.transport.TrustedProxies;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads {@code listeners}. In YAML, it is a list of elements with the fields in {@link #NAMES}. As a string, for example in an environment
 * variable, it is a comma-separated list of {@code NAME[:PROTOCOL]=BIND[@ADVERTISED][?OPTIONS]}.
 */
final class ListenerSettings {

    private static final Set<String> SINGLE_OPTIONS =
            Set.of("tls", "tls.directory", "auth", "passwords.without.tls", "connections.per.address");
    private static final String KEY = "listeners";
    private static final Pattern NAME = Pattern.compile("[a-z][a-z0-9-]{0,31}");
    private static final HostPort DEFAULT_BIND = new HostPort("127.0.0.1", 7171);

    private final SettingValues values;
    private final List<ListenerConfig> listeners = new ArrayList<>();
    private final Set<String> seenNames = new HashSet<>();

    private final boolean isSecure;
    private final Function<RawSetting, Path> paths;

    private ListenerSettings(SettingValues values, boolean isSecure, Function<RawSetting, Path> paths) {
        this.values = values;
        this.isSecure = isSecure;
        this.paths = paths;
    }

    /** @param isSecure whether listeners require TLS and authentication by default */
    static List<ListenerConfig> take(SettingValues values, boolean isSecure, Function<RawSetting, Path> paths) {
        return new ListenerSettings(values, isSecure, paths).take();
    }

    private List<ListenerConfig> take() {
        RawSetting text = values.takeRaw(KEY);
        if (text != null) {
            for (String part : text.text().split(",", -1)) {
                addText(new RawSetting(KEY, part.strip(), text.origin()));
            }
        }
        for (int i = 0; takeElement(KEY + "[" + i + "]"); i++) {
            // The condition adds each listener.
        }
        if (listeners.isEmpty()) {
            listeners.add(new ListenerConfig(
                    "public",
                    Protocol.GRPC,
                    DEFAULT_BIND,
                    DEFAULT_BIND,
                    false,
                    isSecure,
                    admission(null, null, null, List.of()),
                    null));
        }
        if (listeners.stream().noneMatch(l -> l.protocol() == Protocol.GRPC)) {
            values.problem(KEY
                    + " has no listener that uses gRPC, which the varve command needs; add one with protocol: grpc");
        }
        for (ListenerConfig l : listeners) {
            String options = (l.protocol() == Protocol.GRPC ? "" : l.protocol().word() + ", ")
                    + (l.tls() ? "TLS, " : "")
                    + (l.mustLogIn() ? "with login, " : "")
                    + (l.admission().takesPlainPasswords() ? "passwords without TLS, " : "");
            Integer limit = l.admission().connectionsPerAddress();
            List<String> proxies = l.admission().proxies().networks();
            String details = (l.protocol().isAdvertised() ? ", advertised " + l.advertised() : "")
                    + (limit == null ? "" : ", connections.per.address " + limit)
                    + (proxies.isEmpty() ? "" : ", trusted.proxies " + String.join(" ", proxies));
            // The health checks of other nodes, also of other releases, read the protocol from the start of this text.
            values.show(KEY + "." + l.name(), options + "bind " + l.bind() + details, KEY);
        }
        return listeners;
    }

    private boolean takeElement(String prefix) {
        RawSetting name = values.takeRaw(prefix + ".name");
        RawSetting bind = values.takeRaw(prefix + ".bind");
        RawSetting advertised = values.takeRaw(prefix + ".advertised");
        RawSetting protocol = values.takeRaw(prefix + ".protocol");
        RawSetting optional = values.takeRaw(prefix + ".optional");
        RawSetting tls = values.takeRaw(prefix + ".tls");
        RawSetting auth = values.takeRaw(prefix + ".auth");
        RawSetting directory = values.takeRaw(prefix + ".tls.directory");
        RawSetting limit = values.takeRaw(prefix + ".connections.per.address");
        RawSetting plain = values.takeRaw(prefix + ".passwords.without.tls");
        List<RawSetting> proxies = values.takeList(prefix + ".trusted.proxies");
        RawSetting text = values.takeRaw(prefix);
        if (text != null) {
            addText(text);
            return true;
        }
        if (proxies.isEmpty()
                && Stream.of(name, bind, advertised, protocol, optional, tls, auth, directory, limit, plain)
                        .allMatch(Objects::isNull)) {
            return false;
        }
        if (bind == null) {
            values.problem(prefix + " has no bind address; add bind: HOST:PORT");
            return true;
        }
        String listenerName = name == null ? "public" : name.text();
        add(
                Objects.requireNonNullElse(name, bind),
                new Named(
                        listenerName,
                        protocol(protocol),
                        isOn(optional),
                        hasTls(tls),
                        admission(auth, limit, plain, proxies),
                        directory),
                bind,
                advertised);
        return true;
    }

    private void addText(RawSetting whole) {
        int question = whole.text().indexOf('?');
        Map<String, RawSetting> options = new HashMap<>();
        List<RawSetting> proxies = new ArrayList<>();
        for (String option : question < 0
                ? new String[0]
                : whole.text().substring(question + 1).split("&", -1)) {
            String[] parts = option.split("=", 2);
            if (parts.length == 2 && parts[0].equals("trusted.proxies")) {
                proxies.add(whole.withText(parts[1]));
            } else if (parts.length == 2 && SINGLE_OPTIONS.contains(parts[0])) {
                options.put(parts[0], whole.withText(parts[1]));
            } else {
                values.problem(
                        whole,
                        "accepts only the options tls, auth, tls.directory, passwords.without.tls, trusted.proxies"
                                + " and connections.per.address, as in ?tls=on&auth=required, but has ?" + option);
            }
        }
        RawSetting setting = question < 0 ? whole : whole.withText(whole.text().substring(0, question));
        int equals = setting.text().indexOf('=');
        int at = setting.text().indexOf('@', equals + 1);
        String named =
                equals < 0 ? "public" : setting.text().substring(0, equals).strip();
        int colon = named.indexOf(':');
        String name = colon < 0 ? named : named.substring(0, colon).strip();
        RawSetting protocol =
                colon < 0 ? null : setting.withText(named.substring(colon + 1).strip());
        String bind =
                setting.text().substring(equals + 1, at < 0 ? setting.text().length() : at);
        RawSetting advertised = at < 0 ? null : setting.withText(setting.text().substring(at + 1));
        add(
                setting,
                new Named(
                        name,
                        protocol(protocol),
                        false,
                        hasTls(options.get("tls")),
                        admission(
                                options.get("auth"),
                                options.get("connections.per.address"),
                                options.get("passwords.without.tls"),
                                proxies),
                        options.get("tls.directory")),
                setting.withText(bind),
                advertised);
    }

    private record Named(
            String name,
            Protocol protocol,
            boolean optional,
            boolean tls,
            Admission admission,
            @Nullable RawSetting directory) {}

    private boolean hasTls(@Nullable RawSetting setting) {
        return setting == null ? isSecure : isOn(setting);
    }

    private Admission admission(
            @Nullable RawSetting auth,
            @Nullable RawSetting limit,
            @Nullable RawSetting plain,
            List<RawSetting> proxies) {
        return new Admission(
                mustLogIn(auth),
                limit == null ? null : values.parse(SettingKeys.CONNECTIONS_PER_ADDRESS, limit),
                isOn(plain),
                trusted(proxies));
    }

    private TrustedProxies trusted(List<RawSetting> networks) {
        try {
            return new TrustedProxies(
                    networks.stream().map(network -> network.text().strip()).toList());
        } catch (IllegalArgumentException e) {
            values.problem("trusted.proxies of a listener %s (in %s)"
                    .formatted(e.getMessage(), networks.get(0).origin()));
            return TrustedProxies.NONE;
        }
    }

    private boolean mustLogIn(@Nullable RawSetting setting) {
        if (setting == null) {
            return isSecure;
        }
        String word = setting.text().strip().toLowerCase(Locale.ROOT);
        if (!word.matches("none|required")) {
            values.problem(setting, "must be none or required, but is '" + setting.text() + "'");
        }
        return word.equals("required");
    }

    private Protocol protocol(@Nullable RawSetting setting) {
        if (setting == null) {
            return Protocol.GRPC;
        }
        for (Protocol protocol : Protocol.values()) {
            if (protocol.word().equalsIgnoreCase(setting.text().strip().replace('_', '-'))) {
                return protocol;
            }
        }
        values.problem(
                setting,
                "must be grpc, kafka, mqtt, mqtt-ws, schema-registry or http, but is '" + setting.text() + "'");
        return Protocol.GRPC;
    }

    private boolean isOn(@Nullable RawSetting setting) {
        String word = setting == null ? "off" : setting.text().strip().toLowerCase(Locale.ROOT);
        if (setting != null && !word.matches("true|on|yes|false|off|no")) {
            values.problem(setting, "must be on or off, but is '" + setting.text() + "'");
        }
        return word.matches("true|on|yes");
    }

    private void add(RawSetting setting, Named named, RawSetting bind, @Nullable RawSetting advertised) {
        String name = named.name();
        if (!NAME.matcher(name).matches()) {
            values.problem(setting, "must begin with a letter and have only a-z 0-9 -, but is '" + name + "'");
        }
        if (!seenNames.add(name)) {
            values.problem(setting, "must be unique, but two listeners are called '" + name + "'");
        }
        if (named.directory() != null && !named.tls()) {
            values.problem(named.directory(), "requires TLS, but listener " + name + " does not use it; add tls: on");
        }
        if (named.admission().takesPlainPasswords() && named.protocol() == Protocol.GRPC) {
            values.problem(setting, "has passwords.without.tls, which gRPC listeners do not support; use tls: on");
        }
        if (!named.admission().proxies().networks().isEmpty() && named.protocol() == Protocol.GRPC) {
            values.problem(setting, "has trusted.proxies, which gRPC listeners do not support; remove it");
        }
        HostPort bound = address(bind, DEFAULT_BIND);
        HostPort clientAddress = advertised == null ? bound : address(advertised, bound);
        if (clientAddress.isWildcard() && named.protocol().isAdvertised()) {
            values.problem(
                    advertised == null ? bind : advertised,
                    "(%s) is not an address that clients can connect to; set advertised to one that they can reach"
                            .formatted(clientAddress));
        }
        listeners.add(new ListenerConfig(
                name,
                named.protocol(),
                bound,
                clientAddress,
                named.optional(),
                named.tls(),
                named.admission(),
                named.directory() == null ? null : paths.apply(named.directory())));
    }

    private HostPort address(RawSetting setting, HostPort fallback) {
        try {
            return HostPort.parse(setting.text().strip());
        } catch (IllegalArgumentException e) {
            values.problem(setting, "%s (in %s)".formatted(e.getMessage(), setting.origin()));
            return fallback;
        }
    }
}
