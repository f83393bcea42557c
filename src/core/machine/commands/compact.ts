import type { Revision } from '../../../base/ids.js';
import { need } from '../../model/grant.js';
import type { CommandType } from './command-type.js';

export interface CompactCommand {
  readonly kind: 'compact';
  /** 0: the revision current when applied. */
  readonly revision: Revision;
}

export const compact: CommandType<'compact', CompactCommand> = {
  toMessage: ({ revision }) => ({ revision }),
  fromMessage: ({ revision }) => ({ kind: 'compact', revision: revision as Revision }),
  apply: ({ compaction }, { revision }) => compaction.begin(revision),
  lacks: (rights) => rights.lacks(need.admin),
  growth: () => 'none',
};
