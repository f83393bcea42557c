import { render } from 'preact';
import { startSession } from './data/session.js';
import { App } from './frame/app.js';
import { startKeyboard } from './frame/keyboard.js';
import { startRouter } from './frame/router.js';

startSession();
startRouter();
startKeyboard();
render(<App />, document.body);
