// Files stand in for a control group of version 2, which a machine with version 1 cannot make.

import assert from 'node:assert/strict'
import { mkdtempDisposable, readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { writeWhole } from '../../../../base/io/file.ts'
import { limitMemory } from './container-groups.ts'

test('a limit is not lowered below the memory that programs need, but below their caches', async () => {
  await using top = await mkdtempDisposable(join(tmpdir(), 'inxt-groups-'))
  const files = {
    'cgroup.controllers': 'memory\n',
    'shared/memory.max': '999',
    'shared/memory.current': '900\n',
    'shared/memory.stat': 'anon 400\nfile 500\nshmem 100\ninactive_file 300\nactive_file 100\n',
  }
  for (const [name, text] of Object.entries(files)) await writeWhole(join(top.path, name), text)
  const limitAfter = (bytes: number): Promise<string> =>
    limitMemory('shared', bytes, top.path).then(() => readFile(join(top.path, 'shared/memory.max'), 'utf8'))
  assert.deepEqual([await limitAfter(499), await limitAfter(500)], ['999', '500'])
})
