/**
 * The views that lazy-views.ts loads. They are one module, because each extra chunk would also split the initial bundle
 * into more requests.
 */

export { Access } from '../access/access.js';
export { PasswordChanged, PasswordDialog } from '../access/own-password.js';
export { ChangeView } from '../changes/change.js';
export { FreezeDialog } from '../changes/freeze-button.js';
export { RollbackDialog } from '../changes/rollback-dialog.js';
export { Timeline } from '../changes/timeline.js';
export { Configuration } from '../documents/configuration.js';
export { NewDocument } from '../documents/new-document.js';
export { Hosts } from '../hosts/hosts.js';
export { Keys } from '../keys/keys.js';
export { ProposalView } from '../proposals/proposal.js';
export { ReleaseOverview } from '../releases/release-overview.js';
export { SettingsTab } from '../services/settings.js';
export { WeightDialog } from '../services/weight-dialog.js';
export { Usage } from '../usage/usage.js';
export { Webhooks } from '../webhooks/webhooks.js';
