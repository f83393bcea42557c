import type { Replica } from '../../../../replica/types.js';
import type { Subscription } from '../../../../replica/watch/subscriptions.js';

/** The state that all subscriptions of one process share. */
export interface Owner {
  readonly replica: Pick<Replica, 'hub' | 'machine' | 'subscribers'>;
  /** How the process is listed, which is the same on every member. */
  readonly listing: Pick<Subscription, 'name' | 'user' | 'address' | 'sinceMs'>;
  /** Called while the watch hub dispatches changes, so it must only schedule work. */
  readonly onChange: () => void;
}
