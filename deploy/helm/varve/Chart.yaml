# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: varve
description: A replicated distributed commit log
version: 0.7.0
appVersion: 0.7.0
# The chart needs StatefulSet ordinals that start at 1, and the pod-index label.
kubeVersion: ">=1.28.0-0"
