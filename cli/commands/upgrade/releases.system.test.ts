import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdir, mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { test } from 'node:test'
import { launcherIn, packageIn } from './assemble-release.ts'
import { addRelease, removeUnusedReleases, setLink } from './releases.ts'

test('releases lie side by side, readable for the service, and bad files leave nothing', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-releases-'))
  t.after(() => rm(folder, { recursive: true }))
  const sh = (line: string) => execFileSync('sh', ['-ec', line], { cwd: folder })
  const home = join(folder, 'home')
  const source = join(home, 'inxt-1.0.0')
  for (const path of [join(source, 'bin'), packageIn(source)])
    await mkdir(path, { recursive: true, mode: 0o700 })
  await writeFile(launcherIn(source), '#!/bin/sh\necho 1.0.0\n', { mode: 0o700 })
  await writeFile(join(packageIn(source), 'package.json'), '{ "version": "1.0.0" }')
  sh('tar -czf good -C home inxt-1.0.0; head -c -4 good >cut; tar -czf other good; touch inxt.deb')

  const first = await addRelease(join(folder, 'good'), home)
  assert.deepEqual([first.version, first.dataFormat], ['1.0.0', 1])
  for (const path of [first.folder, launcherIn(first.folder)])
    assert.equal((await stat(path)).mode & 0o777, 0o755)
  assert.deepEqual(await addRelease(source, home), first)

  await writeFile(join(packageIn(source), 'package.json'), '{ "version": "1.0.0", "dataFormat": 2 }')
  const second = await addRelease(source, home)
  assert.equal(second.dataFormat, 2)
  assert.notEqual(second.folder, first.folder)

  const refusals = {
    cut: 'edge/not-upgraded',
    other: 'input/invalid',
    home: 'input/invalid',
    none: 'config/unreadable',
  }
  for (const [name, code] of Object.entries(refusals))
    await assert.rejects(addRelease(join(folder, name), home), { code }, name)
  await assert.rejects(addRelease(join(folder, 'inxt.deb'), home), { hint: /apt install/ })

  for (const release of [first, second]) await setLink(join(home, 'current'), release.folder)
  await removeUnusedReleases(home)
  assert.deepEqual((await readdir(home)).sort(), ['current', 'inxt-1.0.0', basename(second.folder)])
})
