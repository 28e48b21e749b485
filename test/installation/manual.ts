// Runs the commands of docs/installation.md, and checks that the suites together leave none out.

import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { projectRoot } from '../harness/processes.ts'
import { commandsIn } from '../manual/commands-in.ts'

type Suite = 'build' | 'kernel' | 'server'

/** All other sections belong to the suite `server`. */
const suiteOfSection: Record<string, Suite> = {
  'Build a release': 'build',
  'The npm package': 'build',
  'Supported systems': 'kernel',
}
const followed = new Set<string>()

export async function follow(
  section: string,
  run: (line: string) => Promise<unknown>,
  chosen = /./,
): Promise<void> {
  const lines = (await commandsIn('installation.md', section)).filter(line => chosen.test(line))
  assert.notDeepEqual(lines, [])
  for (const line of lines) {
    await run(line)
    followed.add(line)
  }
}

export async function assertAllFollowed(suite: Suite): Promise<void> {
  const text = await readFile(join(projectRoot, 'docs/installation.md'), 'utf8')
  for (const part of text.split(/^#+ /m).filter(part => part.includes('```sh'))) {
    const section = part.slice(0, part.indexOf('\n'))
    if ((suiteOfSection[section] ?? 'server') !== suite) continue
    const lines = new Set(await commandsIn('installation.md', section))
    assert.deepEqual([...lines.difference(followed)], [])
  }
}
