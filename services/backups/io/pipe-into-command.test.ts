import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'
import { pipeIntoCommand } from './pipe-into-command.ts'

test('a command that fails, or does not store the archive, fails the backup', async () => {
  const rows = [
    ['exit 3', /code 3/],
    ['cat >/dev/null; exit 4', /code 4/],
    ['(cat; exit 5) | cat >/dev/null', /code 5/],
    ['(cat >/dev/null; exit 6); true', /code 6/],
    ['true', /did not read the whole archive/],
    ['cat', /to standard output/],
  ] as const
  // Only the small archive fits into the buffer of a pipe.
  for (const archive of [Buffer.alloc(100), Buffer.alloc(4_000_000)]) {
    await pipeIntoCommand(`test $(wc -c) = ${archive.length}`, write => write(archive))
    for (const [command, why] of rows)
      await assert.rejects(
        pipeIntoCommand(command, write => write(archive)),
        why,
      )
  }
})

test('the command sees the end of its input only after success, even if the backup is killed', () => {
  const rows = [
    ['', 'began\nended\n'],
    ['throw new Error()', 'began\n'],
    ["process.kill(process.pid, 'SIGKILL')", 'began\n'],
  ]
  for (const [end, seen] of rows) {
    const program = `
      import { pipeIntoCommand } from ${JSON.stringify(join(import.meta.dirname, 'pipe-into-command.ts'))}
      await pipeIntoCommand('echo began >&2; cat >/dev/null; echo ended >&2', async write => {
        await write(Buffer.alloc(4e6)); ${end}
      }).catch(() => {})`
    const { stderr, error } = spawnSync(process.execPath, ['--input-type=module', '-e', program], {
      encoding: 'utf8',
      timeout: 60_000,
    })
    assert.deepEqual([stderr, error], [seen, undefined])
  }
})
