// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.broker.security.Passwords;
import io.varve.broker.security.Secrets;
import io.varve.metadata.access.AccessMode;
import io.varve.metadata.access.SecurityImage;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.SetAccessMode;
import io.varve.metadata.command.CommandBody.SetUser;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.machine.SecurityCommands;
import io.varve.node.config.ListenerConfig;
import io.varve.node.config.NodeConfig;
import io.varve.proto.SecretFile;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides on the commands that give a new cluster its first super user and enforce ACLs from the start. <i>Immutable.</i> */
public final class InitialSecurity {

    private static final Logger LOG = LoggerFactory.getLogger(InitialSecurity.class);

    private final boolean enforcesAclsFromStart;
    private final @Nullable SetUser administrator;

    /**
     * @param image the metadata at the node's start
     * @throws IllegalArgumentException if admin.file is needed but unusable
     */
    public InitialSecurity(NodeConfig config, MetadataImage image) {
        // A listener without authentication, or an existing topic, suggests that there are clients without ACLs, which
        // must keep working.
        this.enforcesAclsFromStart = config.security().isOn()
                && config.network().listeners().stream().allMatch(ListenerConfig::mustLogIn)
                && !image.security().isDecided()
                && image.topics().byId().isEmpty();
        Path file = config.security().adminFile();
        boolean hasUsers = !image.security().users().isEmpty();
        if (file != null && hasUsers) {
            LOG.info("ignoring admin.file {} because the cluster already has users", file);
        }
        this.administrator = file == null || hasUsers ? null : administrator(file);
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

    public boolean enforcesAclsFromStart() {
        return enforcesAclsFromStart;
    }

    /** Returns the next command to submit, or empty if the setup is complete. Other nodes may submit the same commands. */
    public Optional<CommandBody.OfSecurity> next(SecurityImage now) {
        if (enforcesAclsFromStart && !now.isDecided()) {
            return Optional.of(new SetAccessMode(AccessMode.ENFORCE, Secrets.draw(), true));
        }
        return now.users().isEmpty() ? Optional.ofNullable(administrator) : Optional.empty();
    }
}
