// A site with a page, and a function that keeps notes in its store and in its database.

import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { inxtPath, outputOf, ran } from '../harness/processes.ts'
import { loadPage, pageText } from '../harness/visitor.ts'

export const suffix = 'cdn.example.org'
export const notesHost = `notes.${suffix}`

const worker = `export default {
  async fetch(request, env) {
    const [action, key] = new URL(request.url).search.slice(1).split('=')
    const answer = text => new Response(text, { headers: { 'cache-control': 'no-store' } })
    if (action === 'visitor') return answer(request.headers.get('cf-connecting-ip'))
    await env.DB.exec('CREATE TABLE IF NOT EXISTS notes (key TEXT PRIMARY KEY)')
    if (action === 'put') {
      await env.KV.put(key, 'stored')
      await env.DB.prepare('INSERT INTO notes VALUES (?)').bind(key).run()
    }
    const row = await env.DB.prepare('SELECT key FROM notes WHERE key = ?').bind(key).first()
    return answer((row && (await env.KV.get(key))) ?? 'absent')
  },
}`

/** Joins the network as a colleague on a laptop, and publishes the site. */
export async function publishNotes(folder: string, invitation: string): Promise<void> {
  const site = join(folder, 'site')
  await mkdir(join(site, 'functions'), { recursive: true })
  const settings = JSON.stringify({ databases: { DB: { name: 'notes' } } })
  const files = { 'index.html': 'a page', '_functions.json': settings, 'functions/note.js': worker }
  for (const [name, text] of Object.entries(files)) await writeFile(join(site, name), text)
  const laptop = [`XDG_CONFIG_HOME=${join(folder, 'laptop')}`, process.execPath, inxtPath]
  outputOf(await ran('env', [...laptop, 'network', 'join', invitation.trim()], { cwd: folder }))
  outputOf(await ran('env', [...laptop, 'publish', site, 'notes'], { cwd: folder }))
}

/** Returns the body, or a description of an error page. Rejects if the connection fails. */
export async function visitNotes(address: string, path: string): Promise<string> {
  const secure = { scheme: 'https', rejectUnauthorized: false } as const
  const page = await loadPage({ address, host: notesHost, path, timeout: 60_000, ...secure })
  return page.status === 200 ? `${page.body}` : pageText(page)
}
