import type { Revision } from '../../../base/ids.js';
import { need } from '../../model/grant.js';
import type { CommandType } from './command-type.js';

export interface CompactCommand {
  readonly kind: 'compact';
  /** The revision to compact to, or 0 for the current revision at apply time. */
  readonly revision: Revision;
}

export const compact: CommandType<'compact', CompactCommand> = {
  toMessage: ({ revision }) => ({ revision }),
  fromMessage: ({ revision }) => ({ kind: 'compact', revision: revision as Revision }),
  apply: ({ compaction }, { revision }) => compaction.begin(revision),
  missingPermission: (rights) => rights.missing(need.admin),
  growth: () => 'none',
};
