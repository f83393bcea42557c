/** The views that are loaded on first use, which keeps them out of the first view's script. */
import { lazy } from '../ui/lazy.js';

const later = () => import('./later.js');

export const Configuration = lazy(async () => (await later()).Configuration);
export const ReleaseOverview = lazy(async () => (await later()).ReleaseOverview);
export const ProposalView = lazy(async () => (await later()).ProposalView);
export const Access = lazy(async () => (await later()).Access);
export const Keys = lazy(async () => (await later()).Keys);
export const Usage = lazy(async () => (await later()).Usage);
export const Webhooks = lazy(async () => (await later()).Webhooks);
export const Hosts = lazy(async () => (await later()).Hosts);
export const SettingsTab = lazy(async () => (await later()).SettingsTab);
export const WeightDialog = lazy(async () => (await later()).WeightDialog);
export const Timeline = lazy(async () => (await later()).Timeline);
export const ChangeView = lazy(async () => (await later()).ChangeView);
export const NewDocument = lazy(async () => (await later()).NewDocument);
export const RollbackDialog = lazy(async () => (await later()).RollbackDialog);
export const FreezeDialog = lazy(async () => (await later()).FreezeDialog);
export const PasswordDialog = lazy(async () => (await later()).PasswordDialog);
export const PasswordChanged = lazy(async () => (await later()).PasswordChanged);
