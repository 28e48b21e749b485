// What a visitor does in Chromium: log in, upload a file, read all earlier files, and ask for a mail.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import type { Page } from 'playwright-core'
import { until } from '../../harness/processes.ts'

export interface Visit {
  readonly page: Page
  /** The content of each earlier upload, by its URL. It is empty at the first visit, which sets the site up. */
  readonly uploads: Map<string, string>
  readonly mails: string[]
}

const password = 'correct horse battery'

function newFile(): { name: string; mimeType: string; buffer: Buffer } {
  const buffer = Buffer.from(randomBytes(500_000).toString('hex').replace(/.{80}/g, '$&\n'))
  return { name: `note-${randomBytes(4).toString('hex')}.txt`, mimeType: 'text/plain', buffer }
}

/** The query keeps caches from answering. */
function read(page: Page, url: string): Promise<string> {
  return page.evaluate(from => fetch(from).then(response => response.text()), `${url}?${Math.random()}`)
}

async function readsUploads({ page, uploads }: Visit): Promise<void> {
  for (const [url, text] of uploads) assert.ok((await read(page, url)) === text, url)
}

async function getsMail({ mails }: Visit, subject: RegExp, ask: () => Promise<void>): Promise<void> {
  mails.length = 0
  await ask()
  await until(`a mail with ${subject}`, 60_000, async () => mails.find(mail => subject.test(mail)))
}

export async function useWordPress(visit: Visit): Promise<void> {
  const { page, uploads } = visit
  const site = 'https://blog.cdn.example.org'
  if (uploads.size === 0) {
    await page.goto(site)
    await page.fill('#weblog_title', 'A blog')
    await page.fill('#user_login', 'ann')
    await page.fill('#pass1', password)
    await page.fill('#admin_email', 'ann@example.org')
    await page.click('#submit')
    await page.getByRole('link', { name: 'Log In' }).waitFor()
  }
  await page.goto(`${site}/wp-admin/media-new.php?browser-uploader`)
  // The page clears the password when it moves the focus.
  await page.locator('#user_login:focus').fill('ann')
  await page.fill('#user_pass', password)
  await page.click('#wp-submit')
  const file = newFile()
  await page.waitForURL(/wp-admin\/media-new/)
  await page.setInputFiles('#async-upload', file)
  await page.click('#html-upload')
  await page.waitForURL(/upload\.php/)
  const [newest] = JSON.parse(await read(page, `${site}/?rest_route=/wp/v2/media&`))
  uploads.set(newest.source_url, `${file.buffer}`)
  await readsUploads(visit)
  await getsMail(visit, /Password Reset.*https:\/\/blog\.cdn\.example\.org\/wp-login/s, async () => {
    await page.goto(`${site}/wp-login.php?action=lostpassword`)
    await page.fill('#user_login', 'ann')
    await page.click('#wp-submit')
  })
}

export async function useGitea(visit: Visit): Promise<void> {
  const { page, uploads } = visit
  const site = 'https://code.cdn.example.org'
  if (uploads.size === 0) {
    await page.goto(`${site}/user/sign_up`)
    await page.fill('#user_name', 'ann')
    await page.fill('#email', 'ann@example.org')
    await page.fill('#password', password)
    await page.fill('#retype', password)
    await page.getByRole('button', { name: 'Register Account' }).click()
    await page.waitForURL(`${site}/`)
    await page.goto(`${site}/repo/create`)
    await page.fill('#repo_name', 'notes')
    await page.check('[name=auto_init]', { force: true })
    await page.getByRole('button', { name: 'Create Repository' }).click()
    await page.waitForURL(`${site}/ann/notes`)
    await page.context().clearCookies()
  }
  await page.goto(`${site}/user/login`)
  await page.fill('#user_name', 'ann')
  await page.fill('#password', password)
  await page.getByRole('button', { name: 'Sign In', exact: true }).click()
  await page.waitForURL(`${site}/`)
  await page.goto(`${site}/ann/notes/_upload/main/`)
  const file = newFile()
  await page.setInputFiles('.dz-hidden-input', file)
  await page.locator('.dz-success').waitFor()
  await page.click('#commit-button')
  await page.waitForURL(/\/src\/branch\/main/)
  uploads.set(`${site}/ann/notes/raw/branch/main/${file.name}`, `${file.buffer}`)
  await readsUploads(visit)
  await getsMail(visit, /Gitea Test Email/, async () => {
    await page.goto(`${site}/-/admin/config`)
    await page.fill('[action$=test_mail] [name=email]', 'ann@example.org')
    await page.click('[action$=test_mail] button')
  })
}
