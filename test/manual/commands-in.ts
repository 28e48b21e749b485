// Reads the commands of a guide, for the tests that run them word for word.

import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'

/** Returns the lines of the shell blocks in a section of a page of docs/. */
export async function commandsIn(page: string, section: string): Promise<string[]> {
  const text = await readFile(join(import.meta.dirname, '../../docs', page), 'utf8')
  const part = text.split(/^#+ /m).find(one => one.startsWith(`${section}\n`)) ?? ''
  const blocks = [...part.matchAll(/^```sh\n(.*?)^```/gms)].map(([, lines]) => lines!)
  assert.ok(blocks.length > 0, `${page} has no commands in "${section}"`)
  return blocks.join('').trim().split('\n')
}
