# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: varve
description: A replicated distributed commit log
version: 0.3.0
appVersion: 0.2.0-SNAPSHOT
# Pods that are numbered from 1, and know their number.
kubeVersion: ">=1.28.0-0"
