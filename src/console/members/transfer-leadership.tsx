import { useState } from 'preact/hooks';
import { memberTitle } from '../../base/conditions/members.js';
import type { Cluster } from '../../wire/http/cluster.js';
import { api } from '../data/api.js';
import { WriteDialog } from '../ui/write-dialog.js';
import { isUnhealthy } from './status-text.js';

export function TransferLeadership({ cluster, onClose }: { cluster: Cluster; onClose: () => void }) {
  const others = cluster.members.filter(({ name, learner }) => !learner && name !== cluster.leader);
  const [to, setTo] = useState(others.find((member) => !isUnhealthy(member))?.name);
  return (
    <WriteDialog
      title="Transfer leadership?"
      button={to ? `Transfer to ${to}` : 'Transfer'}
      busy="Transferring…"
      disabled={!to && 'No other voter is up to date'}
      whether={`leadership was transferred to ${to}`}
      send={() => api('POST /cluster/leader', { to })}
      onClose={onClose}
    >
      <p>Writes pause briefly, and none are lost.</p>
      <label class="field">
        New leader
        <select value={to} onChange={(event) => setTo(event.currentTarget.value)}>
          {others.map((member) => (
            <option key={member.id} value={member.name} disabled={isUnhealthy(member)}>
              {memberTitle(member)}
            </option>
          ))}
        </select>
      </label>
    </WriteDialog>
  );
}
