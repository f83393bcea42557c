import { useState } from 'preact/hooks';
import { temporaryDocuments } from '../../base/documents/temporary-change.js';
import type { Proposal } from '../../wire/http/proposals.js';
import { api } from '../data/api.js';
import { inProgress, inProgressRead } from '../data/in-progress.js';
import { now } from '../data/live.js';
import { useStore } from '../data/store.js';
import { useWrite } from '../data/use-write.js';
import { statusOf } from '../proposals/proposal-state.js';
import { list } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Checkbox } from '../ui/checkbox.js';
import { Notice, WriteFailure } from '../ui/notice.js';
import { fullName, proposalHref } from './names.js';
import { useAuthor } from './permissions.js';

/** Blocks a change that would cancel the revert of a temporary one, until the user withdraws that or keeps it. */
export function useKeepTemporary(namespace: string, keys: readonly string[]) {
  const [kept, setKept] = useState<readonly number[]>([]);
  const read = useStore(inProgressRead);
  const names = new Set(keys.map((key) => fullName({ namespace, key })));
  const live = useStore(inProgress).proposals.filter((each) =>
    temporaryDocuments(each).some((name) => names.has(name)),
  );
  const isLoading = read !== undefined && read.data === undefined && !read.error;
  const isUndecided = live.some(({ id }) => !kept.includes(id));
  return {
    fields: live.map((each) => (
      <Choice
        key={each.id}
        of={each}
        isKept={kept.includes(each.id)}
        onKeep={(on) => setKept(on ? [...kept, each.id] : kept.filter((id) => id !== each.id))}
      />
    )),
    problem:
      (isLoading && 'Checking for temporary changes') ||
      (isUndecided && 'Withdraw the temporary change, or keep it') ||
      undefined,
  };
}

function Choice({ of, isKept, onKeep }: { of: Proposal; isKept: boolean; onKeep: (isKept: boolean) => void }) {
  const author = useAuthor();
  const write = useWrite();
  const withdraw = () =>
    write.run((requestId) => api('POST /proposals/{id}/withdraw', { id: String(of.id), author, requestId }));
  return (
    <>
      <Notice
        tone="warn"
        title="A temporary change is in effect"
        actions={
          <Button writes busy={write.busy && 'Withdrawing…'} onClick={withdraw}>
            Withdraw it now
          </Button>
        }
      >
        <a href={proposalHref(of)}>Proposal {of.id}</a> {statusOf(of, useStore(now))}. Your change would cancel the
        revert of {list(temporaryDocuments(of), 3)}.
      </Notice>
      <WriteFailure whether="the proposal was withdrawn" of={write} />
      <Checkbox checked={isKept} onChange={onKeep}>
        Keep the temporary change, and never revert it
      </Checkbox>
    </>
  );
}
