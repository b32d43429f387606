// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.broker.security.Passwords;
import io.varve.broker.security.Secrets;
import io.varve.metadata.access.AccessMode;
import io.varve.metadata.access.SecurityImage;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.SetAccessMode;
import io.varve.metadata.command.CommandBody.SetUser;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.machine.SecurityCommands;
import io.varve.node.config.ListenerConfig;
import io.varve.node.config.NodeConfig;
import io.varve.proto.SecretFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides on the commands that give a secure cluster its first ACL mode and its first super user. <i>Immutable.</i> */
public final class InitialSecurity {

    private static final Logger LOG = LoggerFactory.getLogger(InitialSecurity.class);

    private final AccessMode firstMode;
    private final List<String> openListeners;
    private final boolean setsMode;
    private final @Nullable SetUser administrator;

    /**
     * @param image the metadata at the node's start
     * @throws IllegalArgumentException if admin.file is needed but unusable
     */
    public InitialSecurity(NodeConfig config, MetadataImage image) {
        AccessMode configured = config.security().isOn() ? config.security().initialAclMode() : null;
        boolean isDefaulted = config.security().isOn() && configured == null;
        this.firstMode = configured != null ? configured : isDefaulted ? AccessMode.ENFORCE : AccessMode.OFF;
        // A cluster that is secured while it runs keeps its old listeners, whose clients have no ACLs yet.
        this.openListeners = config.network().listeners().stream()
                .filter(listener -> isDefaulted && isInUse(image) && !listener.mustLogIn())
                .map(ListenerConfig::name)
                .toList();
        this.setsMode = config.security().isOn()
                && openListeners.isEmpty()
                && !image.security().isDecided();
        Path file = config.security().adminFile();
        boolean hasUsers = !image.security().users().isEmpty();
        if (file != null && hasUsers) {
            LOG.info("ignoring admin.file {} because the cluster already has users", file);
        }
        this.administrator = file == null || hasUsers ? null : administrator(file);
    }

    private static boolean isInUse(MetadataImage image) {
        return !image.topics().byId().isEmpty() || !image.security().users().isEmpty();
    }

    /**
     * Refuses to serve a secure cluster that has no ACL mode and may have run an older release, which ignored ACLs in that case. Enforcing them
     * would lock its users out, and ignoring them would leave it open.
     */
    static void requireChosenMode(NodeConfig config, MetadataImage image) throws StartFailure {
        if (image.featureLevel() < FeatureRange.SAFE_DEFAULTS
                && config.security().isOn()
                && config.security().initialAclMode() == null
                && !image.security().isDecided()
                && isInUse(image)) {
            throw new StartFailure(
                    StartFailure.Reason.ACL_MODE_NOT_CHOSEN,
                    "security is on, but this cluster has no ACL mode: releases before 0.7.0 then gave every user full access,"
                            + " and this one would deny whatever its "
                            + image.security().rules().size() + " ACLs do not allow",
                    "on a running node, run `varve acl mode observe` to keep the access while you add ACLs, or `varve acl mode enforce`,"
                            + " and start this node again; if no node is running, set acl.initial.mode to observe or enforce on every node");
        }
    }

    private static SetUser administrator(Path file) {
        String[] parts = SecretFile.firstLine(file).split(":", 2);
        if (parts.length < 2 || parts[1].isEmpty()) {
            throw new IllegalArgumentException("the first line of " + file + " is not NAME:PASSWORD");
        }
        SetUser user =
                new SetUser(parts[0].strip(), Optional.of(true), Passwords.verifiers(parts[1]), Set.of(), true, false);
        SecurityCommands.problem(user).ifPresent(problem -> {
            throw new IllegalArgumentException(problem.message() + ": " + problem.hint());
        });
        return user;
    }

    /** Returns the mode that applies on this node until the metadata has one. */
    AccessMode firstMode() {
        return firstMode;
    }

    /** Returns the listeners that are exempt from {@link #firstMode}. While there are any, an operator must set the mode. */
    List<String> openListeners() {
        return openListeners;
    }

    boolean setsMode() {
        return setsMode;
    }

    /** Returns the next command to submit, or empty if the setup is complete. Other nodes may submit the same commands. */
    public Optional<CommandBody.OfSecurity> next(SecurityImage now) {
        if (setsMode && !now.isDecided()) {
            return Optional.of(new SetAccessMode(firstMode, Secrets.draw(), true));
        }
        return now.users().isEmpty() ? Optional.ofNullable(administrator) : Optional.empty();
    }
}
