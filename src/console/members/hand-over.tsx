import { useState } from 'preact/hooks';
import type { Cluster } from '../../api/cluster.js';
import { api } from '../data/api.js';
import { useWrite } from '../data/use-write.js';
import { Button } from '../ui/button.js';
import { Dialog } from '../ui/dialog.js';
import { WriteFailure } from '../ui/notice.js';
import { isUnwell, memberHeading } from './verdict.js';

export function HandOver({ cluster, onClose }: { cluster: Cluster; onClose: () => void }) {
  const others = cluster.members.filter(({ name, learner }) => !learner && name !== cluster.leader);
  const [to, setTo] = useState(others.find((member) => !isUnwell(member))?.name);
  const write = useWrite();
  const actions = (
    <>
      <Button onClick={onClose}>Cancel</Button>
      <Button
        kind="main"
        submit
        writes
        busy={write.busy && 'Handing over…'}
        disabled={!to && 'No other voter is up to date'}
      >
        Hand over{to && ` to ${to}`}
      </Button>
    </>
  );
  return (
    <Dialog
      title="Hand leadership over?"
      actions={actions}
      onClose={onClose}
      onSubmit={() => write.run(() => api('POST /cluster/leader', { to }).then(onClose))}
    >
      <p>Writes wait a moment; none is lost.</p>
      <label class="field">
        To
        <select value={to} onChange={(event) => setTo(event.currentTarget.value)}>
          {others.map((member) => (
            <option key={member.id} value={member.name} disabled={isUnwell(member)}>
              {memberHeading(member)}
            </option>
          ))}
        </select>
      </label>
      <WriteFailure of={write} whether={`${to} leads`} />
    </Dialog>
  );
}
