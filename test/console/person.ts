/** What a person does with a page. */
import type { Locator, Page } from 'playwright-core';

/** Waits until this text is to be seen. */
export function sees(within: Page | Locator, text: string | RegExp): Promise<void> {
  return within.getByText(text).filter({ visible: true }).first().waitFor();
}

/** Presses the button of this name, once it can be pressed. */
export function press(within: Page | Locator, name: string | RegExp): Promise<void> {
  return within.getByRole('button', { name, exact: true }).click();
}

/** Presses a button, and then that of the dialog which it opens. */
export async function confirm(page: Page, name: string, inDialog = name): Promise<void> {
  await press(page, name);
  await press(page.getByRole('dialog'), inDialog);
}

export function follow(page: Page, name: string | RegExp): Promise<void> {
  return page.getByRole('link', { name }).first().click();
}

/** Replaces the text in the editor, and goes on to its review. */
export async function review(page: Page, text: string): Promise<void> {
  await page.getByLabel(/^Content of/).fill(text);
  await press(page, 'Review changes');
}

export async function logIn(page: Page, user: string, password = `password of ${user}`): Promise<void> {
  await page.getByLabel('User', { exact: true }).fill(user);
  await page.getByLabel('Password').fill(password);
  await page.keyboard.press('Enter');
}
