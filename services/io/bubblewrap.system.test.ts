import assert from 'node:assert/strict'
import { realpath } from 'node:fs/promises'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { launchSandbox, librariesOf } from './bubblewrap.ts'

test('no sandbox can dump core, with or without other limits', async () => {
  const shell = await realpath('/bin/sh')
  const libraries = await librariesOf(shell)
  for (const options of [{}, { limits: { memoryBytes: 2 ** 28 } }]) {
    const { child } = launchSandbox({
      ...options,
      command: ['/sh', '-c', 'ulimit -H -c'],
      mounts: [...libraries, { access: 'read', from: shell, to: '/sh' }],
      variables: {},
      stdin: 'ignore',
    })
    assert.deepEqual(await Promise.all([text(child.stdout!), text(child.stderr!)]), ['0\n', ''])
  }
})
