import { useState } from 'preact/hooks';
import type { Bytes } from '../../wire/http/common.js';
import { api } from '../data/api.js';
import { useWrite } from '../data/use-write.js';
import { noContent } from '../documents/content.js';
import { hrefWith, navigate } from '../frame/router.js';
import { hexOf, isHex } from '../text/bytes.js';
import { Checkbox } from '../ui/checkbox.js';
import { useParameter } from '../ui/filters.js';
import { Head } from '../ui/layout.js';
import { Notice, WriteFailure } from '../ui/notice.js';
import { TextField } from '../ui/text-field.js';
import { LeaveButton, WriteButton, WriteFields } from '../ui/write-form.js';
import { draftOf, useKeyDraft } from './key-drafts.js';
import { keyQuery } from './key-query.js';
import { ValueEditor } from './value-editor.js';

const blank = draftOf({ revision: 0, content: noContent });

export function NewKey() {
  const [name, setName] = useState(useParameter('prefix'));
  const [inHex, setInHex] = useState(false);
  const [draft = blank, keep] = useKeyDraft('');
  const write = useWrite();
  const key: Bytes = inHex ? { hex: name.toLowerCase() } : { text: name };
  const nameProblem = inHex && !isHex(name) ? 'Enter pairs of hex digits' : undefined;
  const keyHref = (view?: string) => hrefWith({ ...keyQuery(key), view });
  const listHref = hrefWith({ view: undefined });
  const leave = (to: string) => {
    keep(undefined);
    navigate(to);
  };
  const create = () =>
    write.run(async (requestId) => {
      await api('PUT /key', { ...keyQuery(key), value: { hex: hexOf(draft.content.bytes) }, ifRevision: 0, requestId });
      leave(keyHref());
    });
  const rename = (text: string) => {
    setName(text);
    write.clear();
  };
  const actions = (problem: string | undefined) => (
    <>
      <LeaveButton of={write} onClick={() => (write.locked ? navigate(listHref) : leave(listHref))}>
        {write.locked ? 'Close' : 'Cancel'}
      </LeaveButton>
      <WriteButton
        of={write}
        busy="Creating…"
        disabled={name === '' ? 'Enter a key' : (nameProblem ?? problem)}
        onClick={create}
      >
        Create key
      </WriteButton>
    </>
  );
  return (
    <div class="key-form">
      <Head title="New key" crumbs={[['Keys', listHref]]} />
      <WriteFields of={write}>
        <TextField label="Key" hint={hintFor(inHex ? '' : name)} problem={nameProblem} value={name} onChange={rename} />
        <Checkbox checked={inHex} onChange={setInHex}>
          The key is binary, and entered in hex
        </Checkbox>
      </WriteFields>
      <p class="label field">Value</p>
      <ValueEditor name={name} draft={draft} onChange={keep} write={write} actions={actions} />
      {write.error?.reason === 'REVISION_MISMATCH' ? (
        <Notice reveal tone="warn" title="This key already exists" reason={write.error.reason}>
          Nothing was changed. Choose another key, or <a href={keyHref('edit')}>edit the existing one</a>.
        </Notice>
      ) : (
        <WriteFailure whether="the key was created" of={write} />
      )}
    </div>
  );
}

function hintFor(name: string): string {
  if (name !== name.trim()) return 'The key starts or ends with a space, which will be part of it.';
  return 'etcd clients see all keys, ZooKeeper clients those that start with a slash, and Consul clients the others.';
}
