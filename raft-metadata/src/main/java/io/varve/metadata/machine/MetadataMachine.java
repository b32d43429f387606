// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.command.CommandBody.ActivateController;
import io.varve.metadata.command.CommandBody.NoOp;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.CommandResult.Done;
import io.varve.metadata.image.CommandResult.Rejected;
import io.varve.metadata.image.ImageCrc;
import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.RequestRecord;
import io.varve.metadata.machine.CommandCodec.Decoded;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.Optional;

/**
 * Applies commands to images: the same image and command give the same bytes everywhere. <i>Thread-safe.</i>
 *
 * <p>It never throws. A command whose handler fails answers {@code UNKNOWN_SERVER_ERROR} and changes nothing but the index and the term, because an
 * exception here would stop every voter in turn, and again at each restart.
 */
public final class MetadataMachine {

    private final ImageCrc crc = new ImageCrc();

    /** Decodes and applies an entry of the log. */
    public Applied apply(MetadataImage image, ApplyContext context, byte[] bytes) {
        Decoded decoded;
        try {
            decoded = CommandCodec.decode(bytes);
        } catch (RuntimeException e) {
            return failed(image, context, e);
        }
        if (decoded instanceof Decoded.TooNew tooNew) {
            return fatal(image, context, tooNew.why());
        } else if (decoded instanceof Decoded.Malformed malformed) {
            return unchanged(
                    image,
                    context,
                    new Rejected(MetadataError.of(
                            ErrorReason.ERROR_REASON_UNKNOWN_SERVER_ERROR,
                            "entry " + context.index() + " of the metadata log is not a valid command: "
                                    + malformed.why())));
        }
        return apply(image, context, ((Decoded.Understood) decoded).command());
    }

    public Applied apply(MetadataImage image, ApplyContext context, MetadataCommand command) {
        try {
            return attempt(image, context, command);
        } catch (RuntimeException e) {
            return failed(image, context, e);
        }
    }

    private Applied attempt(MetadataImage image, ApplyContext context, MetadataCommand command) {
        var known = command.requestId().flatMap(image.requests()::answer);
        if (known.isPresent()) {
            return unchanged(image, context, known.get());
        }
        var superseded = superseded(context, command);
        if (superseded.isPresent()) {
            return unchanged(image, context, new Rejected(superseded.get()));
        }
        if (command.body() instanceof NoOp noOp) {
            return compare(image, context, noOp);
        }
        var refusal = FeatureLevels.refusal(image, command.body()).or(() -> MirrorGuard.refusal(image, command.body()));
        if (refusal.isPresent()) {
            return unchanged(image, context, new Rejected(refusal.get()));
        }
        var draft = new Draft(image, context, command);
        var result = SecurityCommands.principalRefusal(command)
                .orElseGet(() -> CommandTable.of(command.body()).execute(draft, command.body()));
        MoveCommands.settle(draft); // P43
        StalledLeaders.replace(draft); // P66
        var violation = ImageInvariants.violation(draft);
        if (violation.isPresent()) {
            throw new IllegalStateException(violation.get());
        }
        if (command.validateOnly()) {
            return unchanged(image, context, result);
        }
        if (!draft.isEmpty() && command.requestId().isPresent()) {
            draft.emit(new RequestRecord(command.requestId().get(), context.index(), result));
        }
        return new Applied(draft.finish(), draft.delta(), result, Optional.empty());
    }

    /** Refuses a decision of a controller of another term, because the state on which it was based may have changed. */
    private static Optional<MetadataError> superseded(ApplyContext context, MetadataCommand command) {
        boolean decision = command.body() instanceof ActivateController;
        if (command.controllerEpoch() == context.term()
                || (command.controllerEpoch() == MetadataCommand.UNFENCED && !decision)) {
            return Optional.empty();
        }
        return Optional.of(MetadataError.of(
                ErrorReason.ERROR_REASON_NOT_CONTROLLER,
                "controller epoch " + command.controllerEpoch() + " is not the current one, which is " + context.term(),
                "send the request to the active controller"));
    }

    /** Checks that this voter's image equals the leader's at the same index (I23). */
    private Applied compare(MetadataImage image, ApplyContext context, NoOp noOp) {
        if (noOp.imageIndex() == 0) {
            return unchanged(image, context, new Done());
        }
        if (noOp.imageIndex() != image.index()) {
            // Another command was applied in between. The submitter must learn that the images were not compared.
            return unchanged(
                    image,
                    context,
                    new Rejected(MetadataError.of(
                            ErrorReason.ERROR_REASON_INVALID_UPDATE_VERSION,
                            "the image before entry " + context.index() + " is at index " + image.index()
                                    + ", not at index " + noOp.imageIndex())));
        }
        int localCrc = crc.of(image);
        return localCrc == noOp.imageCrc()
                ? unchanged(image, context, new Done())
                : fatal(
                        image,
                        context,
                        String.format(
                                "the metadata image at index %d has CRC %08x, but the leader's has %08x",
                                image.index(), localCrc, noOp.imageCrc()));
    }

    private static Applied unchanged(MetadataImage image, ApplyContext context, CommandResult result) {
        var delta = new MetadataDelta(context.index(), context.term(), image.index(), List.of());
        return new Applied(image.at(context.index(), context.term()), delta, result, Optional.empty());
    }

    private static Applied failed(MetadataImage image, ApplyContext context, RuntimeException e) {
        return unchanged(
                image,
                context,
                new Rejected(MetadataError.of(
                        ErrorReason.ERROR_REASON_UNKNOWN_SERVER_ERROR,
                        "entry " + context.index() + " of the metadata log failed: " + e)));
    }

    private static Applied fatal(MetadataImage image, ApplyContext context, String why) {
        var delta = new MetadataDelta(context.index(), context.term(), image.index(), List.of());
        var result = new Rejected(MetadataError.of(ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION, why));
        return new Applied(image, delta, result, Optional.of(why));
    }
}
