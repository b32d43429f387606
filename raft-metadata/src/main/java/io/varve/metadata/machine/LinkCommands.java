// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.command.MirrorCommand.DeleteLink;
import io.varve.metadata.command.MirrorCommand.PauseLink;
import io.varve.metadata.command.MirrorCommand.SetLink;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.CommandResult.Done;
import io.varve.metadata.image.CommandResult.Rejected;
import io.varve.metadata.image.CopiedItems;
import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.LinkRecord;
import io.varve.metadata.image.MetadataRecord.LinkRemovedRecord;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Commands that create, alter, pause and delete mirror links. */
public final class LinkCommands {

    /** The name is also that of the link's source file (X2). */
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");

    private static final int MAX_SETTINGS = 1_000;
    private static final int MAX_SETTINGS_LENGTH = 64 * 1024;

    private LinkCommands() {}

    /** The handler of a command whose link exists and has the expected version. */
    interface LinkHandler<C> {
        CommandResult apply(Draft draft, MirrorLink link, C command);
    }

    static <C extends MirrorCommand.OfLink> CommandTable.Handler<C> onLink(LinkHandler<C> handler) {
        return (draft, c) -> {
            MirrorLink link = draft.image().links().get(c.link());
            if (link == null) {
                return new Rejected(unknown(c.link()));
            }
            if (c.version() != MirrorCommand.ANY_VERSION && c.version() != link.version()) { // X15
                return refused(
                        ErrorReason.ERROR_REASON_INVALID_UPDATE_VERSION,
                        "mirror link " + c.link() + " has changed from version " + c.version() + " to "
                                + link.version(),
                        "repeat the command");
            }
            return handler.apply(draft, link, c);
        };
    }

    static CommandResult set(Draft draft, SetLink c) {
        return c.version() == MirrorCommand.NEW_LINK
                ? create(draft, c)
                : onLink(LinkCommands::alter).apply(draft, c);
    }

    public static MetadataError unknown(String link) {
        return MetadataError.of(
                ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND,
                "there is no mirror link " + link,
                "list the links with varve mirror status");
    }

    private static CommandResult create(Draft draft, SetLink c) {
        var refusal = refusal(draft.image(), c.link(), c.spec());
        if (refusal.isPresent()) {
            return new Rejected(refusal.get());
        }
        MirrorLink existing = draft.image().links().get(c.link());
        if (existing != null) {
            return existing.spec().equals(c.spec())
                            && existing.sourceClusterId().equals(c.sourceClusterId())
                    ? new Done()
                    : refused(
                            ErrorReason.ERROR_REASON_DUPLICATE_RESOURCE,
                            "mirror link " + c.link() + " already exists with other settings or another source",
                            "change it with varve mirror alter " + c.link() + ", or choose another name");
        }
        if (draft.image().links().size() >= MirrorLink.MAX_LINKS) {
            return refused(
                    ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                    "the cluster already has " + MirrorLink.MAX_LINKS + " mirror links, which is the limit",
                    "delete one with varve mirror delete");
        }
        if (c.sourceClusterId().length() > MirrorLink.MAX_ID_LENGTH) {
            return new Rejected(invalid(
                    "mirror link " + c.link() + ": the source's cluster id has "
                            + c.sourceClusterId().length() + " characters, and the limit is "
                            + MirrorLink.MAX_ID_LENGTH,
                    "check that the address is that of a Kafka broker"));
        }
        long index = draft.context().index();
        draft.emit(new LinkRecord(c.link(), index, index, c.sourceClusterId(), c.spec(), Optional.empty()));
        return new Done();
    }

    private static CommandResult alter(Draft draft, MirrorLink link, SetLink c) {
        if (!c.sourceClusterId().equals(link.sourceClusterId())) { // X3
            return refused(
                    ErrorReason.ERROR_REASON_INCONSISTENT_CLUSTER_ID,
                    "mirror link " + link.name() + " copies from cluster " + link.sourceClusterId()
                            + " and cannot change to cluster " + c.sourceClusterId(),
                    "create another link for that cluster");
        }
        var refusal = refusal(draft.image(), c.link(), c.spec());
        if (refusal.isPresent()) {
            return new Rejected(refusal.get());
        }
        if (!c.spec().equals(link.spec())) {
            draft.emit(new LinkRecord(
                    link.name(),
                    link.createdIndex(),
                    draft.context().index(),
                    link.sourceClusterId(),
                    c.spec(),
                    link.pause()));
        }
        return new Done();
    }

    /** Returns why no link can have this name, or empty if one can. */
    public static Optional<MetadataError> nameRefusal(String name) {
        return NAME.matcher(name).matches()
                ? Optional.empty()
                : Optional.of(invalid(
                        "the name of a mirror link must have 1 to 64 of the characters A-Z a-z 0-9 . _ - and begin"
                                + " with a letter or digit",
                        "choose another name"));
    }

    /** Returns why a link cannot have this name or these settings, or empty if it can. */
    public static Optional<MetadataError> refusal(MetadataImage image, String name, LinkSpec spec) {
        return nameRefusal(name)
                .or(() -> FeatureLevels.below(image, spec.level()))
                .or(() -> specRefusal(image, "mirror link " + name, spec));
    }

    private static Optional<MetadataError> specRefusal(MetadataImage image, String link, LinkSpec spec) {
        List<String> texts = Stream.of(
                        spec.bootstrap(),
                        spec.topics().include(),
                        spec.topics().exclude(),
                        spec.groups().include(),
                        spec.groups().exclude(),
                        List.copyOf(spec.configs().values()))
                .flatMap(List::stream)
                .toList();
        long length = texts.stream().mapToLong(String::length).sum();
        if (texts.size() > MAX_SETTINGS || length > MAX_SETTINGS_LENGTH) {
            return Optional.of(invalid(
                    link + " has " + texts.size() + " addresses, patterns and configs of " + length
                            + " characters, and the limits are " + MAX_SETTINGS + " and " + MAX_SETTINGS_LENGTH,
                    "select names with the wildcard *"));
        }
        if (spec.topics().include().isEmpty()) {
            return Optional.of(invalid(link + " selects no topics", "name some, or select all with --topics '*'"));
        }
        if (spec.throttleBytesPerSecond() < 0) {
            return Optional.of(
                    invalid(link + " has a negative throttle, " + spec.throttleBytesPerSecond(), "use 0 for no limit"));
        }
        // X13 reads both from the mirror topic, and needs the source's values.
        for (String name : List.of(TopicConfigCatalog.CLEANUP_POLICY, TopicConfigCatalog.DELETE_RETENTION_MS)) {
            if (spec.configs().containsKey(name)) {
                return Optional.of(invalid(
                        link + " cannot set " + name
                                + ", because a mirror needs the source's value to notice missed tombstones",
                        "change it on the source, or on the topic after its promotion"));
            }
        }
        List<String> problems = TopicConfigCatalog.problems(image.featureLevel(), spec.configs());
        if (problems.isEmpty() && spec.configs().containsKey(TopicConfigCatalog.SCHEMA_REGISTRY)) { // R1
            return Optional.of(invalid(
                    link + " cannot set schema.registry, because only one topic can have it",
                    "run varve schema follow TOPIC when the mirror exists"));
        }
        return problems.isEmpty()
                ? Optional.empty()
                : Optional.of(MetadataError.of(
                        ErrorReason.ERROR_REASON_INVALID_CONFIG, link + ": " + String.join("; ", problems)));
    }

    static CommandResult pause(Draft draft, MirrorLink link, PauseLink c) {
        if (c.paused() != link.paused()) {
            draft.emit(link.record(
                    draft.context().index(),
                    c.paused() ? Optional.of("an operator paused the link") : Optional.empty()));
        }
        return new Done();
    }

    static CommandResult storeCopied(Draft draft, MirrorLink link, MirrorCommand.StoreCopied c) {
        CopiedItems next = link.copied().with(c.change());
        if (next.size() > CopiedItems.MAX_ITEMS) {
            return new Rejected(invalid(
                    "mirror link " + link.name() + " would remember " + next.size() + " copied items, and the limit is "
                            + CopiedItems.MAX_ITEMS,
                    "repeat the command"));
        }
        if (!next.equals(link.copied())) {
            draft.emit(c.change());
        }
        return new Done();
    }

    static CommandResult delete(Draft draft, MirrorLink link, DeleteLink c) {
        List<TopicImage> topics = draft.image().mirrorTopics(link.name());
        if (!topics.isEmpty()) {
            String first =
                    topics.stream().map(TopicImage::name).sorted().findFirst().orElseThrow();
            return refused(
                    ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                    "mirror link " + link.name() + " still has "
                            + (topics.size() == 1 ? "the mirror topic " : topics.size() + " mirror topics, such as ")
                            + first,
                    "run varve mirror promote " + link.name() + ", or pause the link and delete its topics");
        }
        draft.emit(new LinkRemovedRecord(link.name()));
        return new Done();
    }

    private static MetadataError invalid(String message, String hint) {
        return MetadataError.of(ErrorReason.ERROR_REASON_INVALID_REQUEST, message, hint);
    }

    static Rejected refused(ErrorReason reason, String message, String hint) {
        return new Rejected(MetadataError.of(reason, message, hint));
    }
}
