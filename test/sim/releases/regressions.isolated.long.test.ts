import { expect, test } from 'vitest';
import { FleetSimulation } from './simulation.js';

/** Rare cases that long runs have found. A change to what a seed draws needs new seeds. */
test.each([
  [810005374, 'the worker that served the requests before a retry has ended'],
  [810009850, "a service's only canary leaves without a result after the last step's time is up"],
  [810009965, 'a gap in the metrics hides a failed start for more than five minutes'],
  [820001864, "an untried service's only instance restarts just as the last step ends"],
  [830004589, "a withdrawn canary cannot recover until another release's retry is over"],
  [840007194, 'a new instance works during an outage of the others, and fails after its restart'],
  [850000443, "a quiet service's only canary leaves after its few requests have failed"],
  [860002466, "a release that was paused while it waited for a restart fails another release's canary"],
  [870000639, 'a canary returns to its substitute while another one is away'],
  [900009686, 'one release crashes a canary, and the other one fails its restart'],
  [910000768, "another release's errors were there before, and this one causes them too"],
  [910006053, 'those errors were on only one of its canaries'],
  [930001709, "a fix's whole control group is new, and has never worked"],
  [940000265, 'an outage suspends a fix and a release that cannot pass without it'],
  [950000826, 'an outage suspends a fix, and no metric is old enough to show the fault that it fixes'],
])('seed %i, in which %s', async (seed) => {
  expect((await new FleetSimulation(seed).run()).violation).toBeUndefined();
});
