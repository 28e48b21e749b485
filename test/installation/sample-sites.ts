// A network of one guest, with a function and an application that both store notes.

import assert from 'node:assert/strict'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { writeNotesApplication } from '../e2e/notes-image.ts'
import { ran, until } from '../harness/processes.ts'
import { onHost } from './empty-system.ts'
import { type Guest, guestAddress } from './guest.ts'

const laptop = 'XDG_CONFIG_HOME=/srv/laptop inxt'
const network = `--domain cdn.example.org --address ${guestAddress} --authority none`
export const create = `inxt network create ${network} --hosting --json`

const worker = `export default {
  async fetch(request, env) {
    const [action, key] = new URL(request.url).search.slice(1).split('=')
    if (action === 'put') await env.KV.put(key, 'stored')
    return new Response((await env.KV.get(key)) ?? 'absent', { headers: { 'cache-control': 'no-store' } })
  },
}`

export async function writeSites(files: string): Promise<void> {
  await mkdir(join(files, 'site/functions'), { recursive: true })
  const site = { 'index.html': 'a site', '_functions.json': '{}', 'functions/note.js': worker }
  for (const [name, text] of Object.entries(site)) await writeFile(join(files, 'site', name), text)
  await writeNotesApplication(join(files, 'notes'))
}

export async function page(site: string, path: string): Promise<string> {
  const options = ['-q', '-s', '--noproxy', '*', '--connect-timeout', '10', '-m', '120']
  return (await ran('curl', [...options, '-H', `Host: ${site}.cdn.example.org`, `${guestAddress}/${path}`]))
    .stdout
}

/** Returns the answers of the function with its store, and of the application with its volume. */
const ask = async (action: 'get' | 'put', note: string): Promise<string> =>
  `${await page('site', `note?${action}=${note}`)} ${await page('notes', `cgi-bin/${action}?${note}`)}`

/** Checks that both have all these notes, and adds a new one. */
export async function keepsNotes(notes: string[]): Promise<void> {
  await until('the function and the application answer', 600_000, async () => {
    assert.equal(await ask('get', 'none'), 'absent absent')
    return true
  })
  for (const note of notes) assert.equal(await ask('get', note), 'stored stored', note)
  notes.push(`note${notes.length}`)
  assert.equal(await ask('put', notes.at(-1)!), 'stored stored')
}

/** Returns the stored notes. */
export async function setUp(guest: Guest, command = create): Promise<string[]> {
  const { invitations } = JSON.parse(await guest.run(command))
  await guest.run(`${laptop} network join ${invitations.administrator}`)
  // The option allows the slow start of an emulated function.
  await guest.run(`${laptop} publish site site --skip-trial`)
  await guest.run(`${laptop} app deploy notes/compose.yaml notes`)
  const notes: string[] = []
  await keepsNotes(notes)
  return notes
}

export const status = async () =>
  JSON.parse(await onHost('curl', ['-qs', '--noproxy', '*', `${guestAddress}/inxt/status`]))

export async function checksApplications(guest: Guest, upgrade: string): Promise<void> {
  const output = await guest.run(`${upgrade} 2>&1`)
  assert.match(output, /the applications run as before/)
}
