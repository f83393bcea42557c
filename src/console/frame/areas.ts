import type { Session } from '../../wire/http/access.js';

type May = Session['may'];

/** The top-level areas. The keyboard shortcut for each is `g` followed by `key`. */
export const areas = [
  { name: 'overview', text: 'Overview', path: '/', key: 'o', isFor: () => true },
  { name: 'services', text: 'Services', path: '/services', key: 's', isFor: (may: May) => may.readServices.length > 0 },
  {
    name: 'config',
    text: 'Configuration',
    path: '/config',
    key: 'c',
    isFor: (may: May) => may.readDocuments.length > 0,
  },
  { name: 'keys', text: 'Keys', path: '/keys', key: 'k', isFor: (may: May) => may.readKeys },
  { name: 'members', text: 'Members', path: '/members', key: 'm', isFor: () => true },
  { name: 'usage', text: 'Usage', path: '/usage', key: 'u', isFor: () => true },
] as const;
