/** Reports the actions of canary analysis in the leader's log and audit log, since there is no caller to notify. */

import { revision } from '../../../base/ids.js';
import type { Log } from '../../../base/log.js';
import { displayText } from '../../../core/model/messages/display.js';
import { withoutQuote } from '../../../core/model/messages/message.js';
import type { Release } from '../../../core/model/release.js';
import { onRelease } from '../../audit/actions.js';
import type { Audit } from '../../audit/audit.js';

const notices = {
  RUNNING: { move: 'NEXT', level: 'info', text: 'advanced to more consumers' },
  FOR_ALL: { move: 'FINISH', level: 'info', text: 'was promoted' },
  WAITING: { move: 'HOLD', level: 'warn', text: 'is paused and needs an operator' },
  TAKEN_BACK: { move: 'BACK', level: 'warn', text: 'was rolled back' },
} as const;

export function noteMove({ namespace, id, state, why, movedAt }: Release, log: Log, audit: Pick<Audit, 'note'>): void {
  const { move, level, text } = notices[state];
  log[level]({ namespace, release: id, state }, `release ${id} ${text}: ${displayText(withoutQuote(why))}`);
  audit.note({ via: 'member' }, onRelease({ namespace, id, move }), 'ok', revision(movedAt));
}
