/** All mutants. */

import { canaryAnalysisBugs } from './canary-analysis-bugs.js';
import { canaryRuleBugs } from './canary-rule-bugs.js';
import { clientBugs } from './client-bugs.js';
import { consistencyBugs } from './consistency-bugs.js';
import { consulBugs } from './consul-bugs.js';
import { discoveryBugs } from './discovery-bugs.js';
import { diskBugs } from './disk-bugs.js';
import { electionBugs } from './election-bugs.js';
import { levelBugs } from './level-bugs.js';
import { lockBugs } from './lock-bugs.js';
import { logBugs } from './log-bugs.js';
import { lossBugs } from './loss-bugs.js';
import { machineBugs } from './machine-bugs.js';
import { membershipBugs } from './membership-bugs.js';
import type { Mutant } from './mutant.js';
import { permissionBugs } from './permission-bugs.js';
import { proposalBugs } from './proposal-bugs.js';
import { quotaBugs } from './quota-bugs.js';
import { readBugs } from './read-bugs.js';
import { readerBugs } from './reader-bugs.js';
import { watchBugs } from './watch-bugs.js';
import { webhookBugs } from './webhook-bugs.js';

export const mutants: readonly Mutant[] = [
  ...electionBugs,
  ...membershipBugs,
  ...logBugs,
  ...readBugs,
  ...diskBugs,
  ...lossBugs,
  ...machineBugs,
  ...watchBugs,
  ...readerBugs,
  ...discoveryBugs,
  ...consistencyBugs,
  ...levelBugs,
  ...canaryAnalysisBugs,
  ...canaryRuleBugs,
  ...proposalBugs,
  ...lockBugs,
  ...consulBugs,
  ...permissionBugs,
  ...quotaBugs,
  ...webhookBugs,
  ...clientBugs,
];
