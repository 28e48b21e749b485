import assert from 'node:assert/strict'
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { resultTerminal } from '../../../cli/terminal.ts'
import { tryFunctions } from './try-functions.ts'

test('a Worker that needs a secret to load can be published, and one that cannot load is refused', async () => {
  await using temporary = await mkdtempDisposable(join(tmpdir(), 'inxt-try-'))
  const folder = temporary.path
  await writeFile(join(folder, '_functions.json'), '{}')
  const notesOf = async (code: string, { isLive = false, skipTrial = false } = {}): Promise<string> => {
    await writeFile(join(folder, '_worker.js'), `${code}\nexport default {}`)
    const lines: unknown[] = []
    const terminal = { ...resultTerminal({ json: true }), line: (text?: string) => void lines.push(text) }
    await tryFunctions({ folder, secretFolders: [folder], skipTrial }, terminal, async () => isLive)
    return lines.join()
  }
  const needsKey = "import { env } from 'cloudflare:workers'\nJSON.parse(env.KEY)"
  await assert.rejects(notesOf(needsKey), { hint: /\.dev\.vars/ })
  assert.match(await notesOf(needsKey, { isLive: true }), /do not load here/)
  assert.match(await notesOf(needsKey, { skipTrial: true }), /do not load here/)
  for (const broken of ['throw new Error()', `import 'cloudflare:none'\n${needsKey}`])
    await assert.rejects(notesOf(broken, { isLive: true }), { code: 'function/failed' })
  await writeFile(join(folder, '.dev.vars'), 'KEY=1')
  assert.match(await notesOf(needsKey), /need secrets to load/)
})
