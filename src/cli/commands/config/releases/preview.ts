/** The output of `config release --dry-run`, and the warnings that precede a release. */
import { unwatchedText } from '../../../../base/documents/unwatched-text.js';
import type { PreviewedConsumer, ReleasePreview, StepPreview } from '../../../../client/index.js';
import { formatStepTarget } from '../../../../terminal/output/release-text.js';
import { counted, escapeControls } from '../../../../terminal/output/table.js';

const maxWarnings = 5;

export function previewText({ steps }: ReleasePreview): string {
  return [...steps.flatMap(stepLines), 'then promoted to the stable version', 'Dry run: nothing was released.'].join(
    '\n',
  );
}

function stepLines({ step, chosen, of, consumers, unlisted }: StepPreview, index: number): string[] {
  const names = consumers.map(({ name, processes }) => name + (processes > 1 ? ` (${processes} processes)` : ''));
  if (unlisted > 0) names.push(`${unlisted} not listed`);
  return [
    `step ${index + 1}, ${formatStepTarget(step)}: ${chosen} of ${of} ${of === 1 ? 'process' : 'processes'}${step.approval ? ', then wait for approval' : ''}`,
    ...(names.length > 0 ? names : ['no additional consumers']).map((name) => `  ${escapeControls(name)}`),
  ];
}

export function warningsOf(preview: ReleasePreview, { dryRun = false }: { readonly dryRun?: boolean }): string[] {
  const { steps, shared, withheld } = preview;
  const [first] = steps;
  const warnings = shared.slice(0, maxWarnings).map(sharedText);
  if (shared.length > maxWarnings) warnings.push(`${shared.length - maxWarnings} more consumer names are shared`);
  if (withheld > 0)
    warnings.push(
      `the preview leaves out ${counted(withheld, 'consumer')} that the release may select: their labels need "service read"`,
    );
  else if (
    first &&
    first.of > 1 &&
    first.chosen === first.of &&
    (first.step.count || (first.step.percent ?? 100) < 100)
  )
    warnings.push(`the first step reaches all ${first.of} processes of its audience`);
  else if (first?.of === 0) warnings.push('no consumer matches the first step, so the release waits until one does');
  warnings.push(...signalWarnings(preview, dryRun), ...preview.unwatched.map(unwatchedText));
  return warnings.map((text) => `warning: ${escapeControls(text)}`);
}

/** A dry run explains how to add each missing signal. For a release that starts now, one line is enough. */
function signalWarnings(
  { missingSignals, signalAdvice, unverified }: ReleasePreview,
  dryRun: boolean,
): readonly string[] {
  if (unverified === 0) return missingSignals;
  const summary = `the release is unverified for ${counted(unverified, 'consumer')} without a health signal`;
  if (!dryRun)
    return [
      `${summary} (docs/guides/canary-releases.md)`,
      ...missingSignals.filter((text) => !signalAdvice.includes(text)),
    ];
  return [
    `${summary}: it advances on time, unless one rejects it, crashes or reports DOWN. Add a signal or a --condition`,
    ...missingSignals,
  ];
}

function sharedText({ name, processes, instances }: PreviewedConsumer): string {
  return processes > 1
    ? `${processes} processes share the consumer name ${name} and get a release together: give each its own name`
    : `the client ${name} has registered ${instances} instances of one service, which get a release together: give each its own client`;
}
