/** User actions on a page. */
import type { Locator, Page } from 'playwright-core';

/** Waits until this text is visible. */
export function sees(within: Page | Locator, text: string | RegExp): Promise<void> {
  return within.getByText(text).filter({ visible: true }).first().waitFor();
}

/** Clicks the button with this name once it is enabled. */
export function press(within: Page | Locator, name: string | RegExp): Promise<void> {
  return within.getByRole('button', { name, exact: true }).click();
}

/** Clicks a button and then the confirmation button in the dialog that it opens. */
export async function confirm(page: Page, name: string, inDialog = name): Promise<void> {
  // Content that loads above the button moves it, and a click is lost if that happens while the mouse is down.
  await loaded(page);
  await press(page, name);
  await press(page.getByRole('dialog'), inDialog);
}

export function follow(page: Page, name: string | RegExp): Promise<void> {
  return page.getByRole('link', { name }).first().click();
}

/** Returns the editor's text. The editor renders only the lines near its viewport, so the text must be short. */
export async function editorText(editor: Locator): Promise<string> {
  await editor.waitFor();
  return (await editor.locator('.cm-line').allTextContents()).join('\n');
}

/** Selects all text in the editor and replaces it. */
export async function setEditorText(editor: Locator, text: string): Promise<void> {
  await editor.press('ControlOrMeta+a');
  if (text === '') await editor.press('Delete');
  else await editor.page().keyboard.insertText(text);
}

/** Replaces the editor's text and opens the review step. */
export async function review(page: Page, text: string): Promise<void> {
  await setEditorText(page.getByLabel(/^Content of/), text);
  await press(page, 'Review changes');
}

export async function logIn(page: Page, user: string, password = `password of ${user}`): Promise<void> {
  await page.getByLabel('User', { exact: true }).fill(user);
  await page.getByLabel('Password').fill(password);
  await page.keyboard.press('Enter');
}

/** Waits until the view has its heading and nothing in it is loading. */
export function loaded(page: Page): Promise<void> {
  return page.locator('main:has(h1):not(:has([aria-busy=true]))').waitFor();
}
