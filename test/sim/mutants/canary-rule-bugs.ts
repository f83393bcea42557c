/** Each breaks one of the four rules of canary analysis, which the fleet simulator must notice. */
import type { Mutant } from './mutant.js';

const canary = 'src/server/releases';

export const canaryRuleBugs: readonly Mutant[] = [
  {
    name: 'service-left-untried',
    plants: 'A release is promoted although a consuming service has had no canary.',
    why: 'docs/reference/canary-analysis.md: every service is tried.',
    edits: [{ file: `${canary}/plan.ts`, find: 'return untried > 0 ?', replace: 'return false ?' }],
    seeds: 1500,
    fleet: true,
    expect: ['containment'],
  },
  {
    name: 'canaries-ignore-services',
    plants: 'A percentage is taken of all consumers, so it can cover a whole service.',
    why: 'docs/reference/canary-analysis.md: every service is tried.',
    edits: [
      { file: `${canary}/selection.ts`, find: "service: by === '' ? consumer.cohort : '',", replace: "service: ''," },
    ],
    seeds: 1500,
    fleet: true,
    expect: ['containment'],
  },
  {
    name: 'restart-loses-slot',
    plants: 'A canary that restarts is replaced at once, and returns on the stable version.',
    why: 'docs/reference/canary-analysis.md: a canary keeps its slot.',
    edits: [
      { file: `${canary}/observations.ts`, find: 'return isAwaited ? {', replace: 'return false ? {' },
      {
        file: `${canary}/selection.ts`,
        find: 'const gone = rules.isComplete ? absent : [];',
        replace:
          'const gone = rules.isComplete ? absent : []; if (true) return { limit, pins: { added, removed: gone } };',
      },
    ],
    seeds: 1500,
    fleet: true,
    expect: ['containment'],
  },
  {
    name: 'outage-prevents-suspension',
    plants: 'A failing canary keeps the release while another consumer is failing.',
    why: 'docs/reference/canary-analysis.md: suspend first.',
    edits: [
      {
        file: `${canary}/investigation.ts`,
        find: '({ failures }) => failures.length > 0);',
        replace:
          "({ failures, cohort }) => failures.length > 0 && cohort.control.every(({ health }) => health.kind !== 'failing'));",
      },
    ],
    seeds: 1500,
    fleet: true,
    expect: ['recovery', 'containment', 'invariant'],
  },
  {
    name: 'rival-takes-blame',
    plants: 'A release is blamed for a canary that another release has too.',
    why: 'docs/reference/canary-analysis.md: attribute afterward.',
    edits: [
      { file: `${canary}/rivals.ts`, find: 'if (id !== own && names.some(', replace: 'if (false && names.some(' },
      { file: `${canary}/rivals.ts`, find: 'if (id === own ||', replace: 'if (true ||' },
    ],
    stored: 'another release',
    seeds: 1500,
    fleet: true,
    expect: ['progress'],
  },
  {
    name: 'retry-too-short',
    plants: 'A retry ends before a late failure can come back.',
    why: 'docs/reference/canary-analysis.md: attribute afterward.',
    edits: [{ file: `${canary}/investigation.ts`, find: 'now.exposedMs(consumer) + quietMs', replace: '0' }],
    seeds: 1500,
    fleet: true,
    expect: ['containment'],
  },
  {
    name: 'old-failures-block',
    plants: 'Consumers that were already failing count as harmed by the release.',
    why: 'docs/reference/canary-analysis.md: compare with before.',
    edits: [
      {
        file: `${canary}/peers.ts`,
        find: 'if (!observations.hasFailedAfter(consumer, deliveredAt - 1)) return [];',
        replace: '',
      },
    ],
    seeds: 1500,
    fleet: true,
    expect: ['progress'],
  },
  {
    name: 'idle-canary-passes',
    plants: 'An idle canary passes although its service is busy.',
    why: 'docs/reference/canary-analysis.md: healthy names its evidence.',
    edits: [
      {
        file: `${canary}/requests.ts`,
        find: 'const isIdle = served < minCalls &&',
        replace: 'const isIdle = false &&',
      },
      { file: `${canary}/silence.ts`, find: 'if (canary.job || !isSilent(', replace: 'if (true || !isSilent(' },
    ],
    seeds: 1500,
    fleet: true,
    expect: ['containment', 'recovery'],
  },
  {
    name: 'evidence-without-requests',
    plants: 'A service counts as having served requests although it has not.',
    why: 'docs/reference/canary-analysis.md: healthy names its evidence.',
    edits: [
      { file: `${canary}/requests.ts`, find: 'haveServed: served >= minCalls &&', replace: 'haveServed: true ||' },
    ],
    seeds: 1500,
    fleet: true,
    expect: ['honesty'],
  },
  {
    name: 'partial-errors-ignored',
    plants: 'Error rates under 90% are ignored.',
    why: 'docs/reference/canary-analysis.md: signals.',
    edits: [
      {
        file: `${canary}/comparison.ts`,
        find: 'return own.hits >= minErrors && extent >= Math.max(',
        replace: 'return rateOf(own) >= 0.9 && own.hits >= minErrors && extent >= Math.max(',
      },
    ],
    seeds: 1500,
    fleet: true,
  },
  {
    name: 'bursts-excuse-themselves',
    plants: "A canary's bursts of errors count as chance, although the stable version has none.",
    why: 'docs/reference/canary-analysis.md: compare with before.',
    edits: [{ file: `${canary}/comparison.ts`, find: 'if (bursts.times < 2 ||', replace: 'if (true ||' }],
    stored: 'only the canary fails',
    seeds: 1,
    fleet: true,
    expect: ['progress'],
  },
  {
    name: 'idling-is-never-normal',
    plants: 'A substitute that loses its callers is harmed, even where instances are idle on the stable version too.',
    why: 'docs/reference/canary-analysis.md: compare with before.',
    edits: [
      { file: `${canary}/measure.ts`, find: 'own.hasIdled || hasIdlePeer(cohort, observations) ||', replace: '' },
    ],
    stored: 'four callers move',
    seeds: 1,
    fleet: true,
    expect: ['progress'],
  },
  {
    name: 'substitute-without-callers-passes',
    plants: 'A step ends although the release keeps its substitute without callers.',
    why: 'docs/reference/canary-analysis.md: healthy names its evidence.',
    edits: [
      { file: `${canary}/silence.ts`, find: 'if (!setAside.some(({ silence }) => silence) ||', replace: 'if (true ||' },
    ],
    stored: 'drives four callers away',
    seeds: 1,
    fleet: true,
    expect: ['containment'],
  },
  {
    name: 'crash-reports-ignored',
    plants: 'A crash that a process reports counts only as a broken watch.',
    why: 'docs/reference/canary-analysis.md: signals.',
    edits: [{ file: `${canary}/consumer-health.ts`, find: 'if (crash !== undefined &&', replace: 'if (false &&' }],
    seeds: 1500,
    fleet: true,
  },
  {
    name: 'unexplained-exits-ignored',
    plants: 'A canary has a result right after an exit without a cause.',
    why: 'docs/reference/canary-analysis.md: signals.',
    edits: [{ file: `${canary}/assessment.ts`, find: 'unexplainedExits > 0 ?', replace: 'false ?' }],
    seeds: 1500,
    fleet: true,
  },
  {
    name: 'policy-ignored-in-steps',
    plants: 'A step ends without the evidence that the release policy requires.',
    why: 'docs/reference/canary-analysis.md: healthy names its evidence.',
    edits: [
      {
        file: `${canary}/decision.ts`,
        find: '= rules.policyOfRelease(release);',
        replace: '= { requireSignal: false, requireTraffic: false };',
      },
    ],
    seeds: 1500,
    fleet: true,
  },
];
