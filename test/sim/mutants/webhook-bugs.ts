import type { Mutant } from './mutant.js';

export const webhookBugs: readonly Mutant[] = [
  {
    name: 'restart-forgets-backlog',
    plants: "A member that loads its state does not put the stored events back into the webhooks' backlogs.",
    why: 'docs/reference/guarantees.md: a webhook gets every event, also through restarts.',
    edits: [
      {
        file: 'src/core/machine/webhooks/backlogs.ts',
        find: '    for (const event of events) this.enqueue(event);\n',
        replace: '',
      },
    ],
    seeds: 100,
  },
  {
    name: 'failed-delivery-counts',
    plants: 'The leader confirms an event whose delivery has failed.',
    why: 'docs/reference/guarantees.md: a webhook gets every event at least once.',
    edits: [
      {
        file: 'src/server/webhooks/dispatcher.ts',
        find: '      if (attempt.error) return this.onFailure(webhook, attempt, progress.failure);\n',
        replace: '',
      },
    ],
    seeds: 100,
    expect: ['webhooks'],
  },
];
