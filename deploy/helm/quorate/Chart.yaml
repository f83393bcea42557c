apiVersion: v2
name: quorate
description: A Raft-replicated store for service discovery and configuration
type: application
version: 0.13.0
appVersion: 0.13.0
