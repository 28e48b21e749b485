namespace: inxt
name: network
version: 0.11.0
readme: README.md
authors:
  - INXT
description: Installs, configures, upgrades and removes edges of an INXT network.
license:
  - MIT
tags:
  - networking
dependencies: {}
