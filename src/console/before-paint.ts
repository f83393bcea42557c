/** Runs before the page is painted, so that it never flashes in the other theme. */
import { preference } from './frame/preference.js';

document.documentElement.dataset.theme = preference.get('theme') ?? 'system';
