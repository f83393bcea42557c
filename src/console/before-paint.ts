/** Applies the theme before the first paint, so that the page never flashes in the wrong theme. */
import { preference } from './frame/preference.js';

document.documentElement.dataset.theme = preference.get('theme') ?? 'system';
