import { render } from 'preact';
import { startSession } from './data/session.js';
import { App } from './frame/app.js';
import { startKeyboard } from './frame/keyboard.js';
import { startRouter } from './frame/router.js';
import { startFocusTracking } from './ui/focus.js';

startSession();
startRouter();
startKeyboard();
startFocusTracking();
render(<App />, document.body);
