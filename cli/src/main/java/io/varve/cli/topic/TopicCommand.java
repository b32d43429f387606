// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.topic;

import io.varve.cli.ParentCommand;
import picocli.CommandLine.Command;

@Command(
        name = "topic",
        aliases = "topics",
        description = "Create, list, describe, alter, trim and delete topics.",
        subcommands = {
            TopicCreate.class,
            TopicList.class,
            TopicDescribe.class,
            TopicAlter.class,
            TopicTrim.class,
            TopicDelete.class
        })
public final class TopicCommand extends ParentCommand {}
