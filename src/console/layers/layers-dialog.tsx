import { useState } from 'preact/hooks';
import { contentTypeFor, contentTypeOfExtension } from '../../base/documents/content-type.js';
import type { MergeRules } from '../../base/documents/merge-rules.js';
import type { Subscribers } from '../../wire/http/subscribers.js';
import { api } from '../data/api.js';
import { useLive } from '../data/use-live.js';
import { noContent } from '../documents/content.js';
import { publishLabels } from '../documents/delivery.js';
import { ChangeDialog } from '../documents/dialogs.js';
import { MergeWarnings } from '../documents/dry-run.js';
import { type DocumentName, fullName } from '../documents/names.js';
import { audience } from '../documents/subscribers.js';
import { conditionOf, editable, type Versions } from '../documents/versions.js';
import { MergeRulesField } from '../rules/merge-rules-field.js';
import { useSettings } from '../rules/use-rules.js';
import { hexOf } from '../text/bytes.js';
import { TextField } from '../ui/text-field.js';

interface Props {
  readonly name: DocumentName;
  readonly versions: Versions;
  readonly subscribers: Subscribers | undefined;
  /** Undefined if the document has no layers. */
  readonly rules: MergeRules | undefined;
  readonly onClose: () => void;
}

export function LayersDialog({ name, versions: { newest, next }, subscribers, rules, onClose }: Props) {
  const before = newest?.layers?.map(fullName).join(', ') ?? '';
  const [typed, setTyped] = useState(before);
  const [merge, setMerge] = useState<MergeRules>();
  const namespaceRules = useSettings(name.namespace).data?.merge;
  const rulesBefore = rules ?? namespaceRules ?? 'patch';
  const layers = typed.split(/[\s,]+/).filter(Boolean);
  const ends = layers.length === 0 && before !== '';
  const { bytes } = (ends ? newest : editable(newest))?.content ?? noContent;
  const change = {
    value: { hex: hexOf(bytes) },
    contentType: newest?.contentType || (ends ? contentTypeOfExtension : contentTypeFor)(name.key),
    ifVersion: conditionOf(newest),
    ...(ends ? { part: 'whole' as const } : { layers, merge }),
  };
  const { value, contentType } = change;
  // A dry run of the layer change. Its errors are ignored, because publishing reports them.
  const trial = useLive(
    async () =>
      layers.length > 0 && layers.every((layer) => /\/./.test(layer))
        ? api('POST /check/{namespace}/{key...}', { ...name, value, contentType, layers, merge })
        : undefined,
    [typed, merge],
    () => false,
  );
  const changesRules = layers.length > 0 && (merge ?? rulesBefore) !== rulesBefore;
  return (
    <ChangeDialog
      name={name}
      change={change}
      title={`Layers of ${fullName(name)}`}
      words={publishLabels(next, audience(subscribers, 'the result'))}
      effect={
        ends
          ? 'The document keeps its current values and no longer has layers.'
          : "The document's text is merged on top of the layers. Anyone who can write a layer can then change this document."
      }
      problem={layers.join(', ') === before && !changesRules ? 'No changes' : undefined}
      onClose={onClose}
    >
      <TextField
        label="Layers"
        value={typed}
        onChange={setTyped}
        hint="Later layers take precedence: base/defaults.yaml, env/eu.yaml"
      />
      {!ends && <MergeRulesField label="Merge rules" value={merge ?? rulesBefore} onChange={setMerge} />}
      {!trial.error && <MergeWarnings merged={trial.data?.merged ?? []} />}
    </ChangeDialog>
  );
}
