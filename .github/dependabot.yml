# The third-party clients under test/ are left out, because their versions are what those tests check.
version: 2
updates:
  # Includes development dependencies, because many of them are bundled into the server and the console.
  - package-ecosystem: npm
    directory: /
    schedule: { interval: weekly }
    cooldown: { default-days: 7 }
    groups:
      # Members read LevelDB's files themselves, and the client uses grpc-js's experimental API. Review these separately.
      level:
        patterns: [level, classic-level, abstract-level]
      grpc:
        patterns: ["@grpc/*", grpc-health-check, protobufjs]
      vitest:
        patterns: [vitest, "@vitest/*"]
      others:
        exclude-patterns: [level, classic-level, abstract-level, "@grpc/*", grpc-health-check, protobufjs, vitest, "@vitest/*"]
        update-types: [minor, patch]
    ignore:
      # The types follow the oldest supported Node.js.
      - dependency-name: "@types/node"
        update-types: ["version-update:semver-major"]

  - package-ecosystem: github-actions
    directory: /
    schedule: { interval: monthly }
    groups:
      actions:
        patterns: ["*"]

  - package-ecosystem: maven
    directory: /clients/java
    schedule: { interval: monthly }

  - package-ecosystem: pip
    directory: /examples/compute
    schedule: { interval: monthly }
