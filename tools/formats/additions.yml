# The additions to stored and replicated JSON (src/member/formats.ts) since the release in released.json. `npm test`
# prints the paths of an undeclared one. Each entry has `paths`, and one of:
#   level: the name of the unreleased feature level (src/base/levels.ts) from which members write it
#   needsNoLevel: the reason why it is safe beside members of the last release
#   unread: for a field that was removed from a peer query or its result, why the last release does not need it
# `npm run release:formats` removes all entries.
- unread: 0.12.0 always lists polling consumers separately, and collects the samples without using them.
  paths:
    - 'peerQueries[subscribers].separatePollers'
    - 'peerQueries[uptake].separatePollers'
    - 'peerResults[places].samples'
