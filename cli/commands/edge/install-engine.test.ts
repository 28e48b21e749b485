import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { installPackages, loadProfile } from './install-engine.ts'

test('the profile that the unit names is loaded once, and again if the kernel lacks it', async t => {
  const [folder, path] = [await mkdtemp(join(tmpdir(), 'inxt-profile-')), process.env['PATH']]
  t.after(() => rm(folder, { recursive: true }))
  t.after(() => void (process.env['PATH'] = path))
  const [file, loaded] = [join(folder, 'inxt-edge'), join(folder, 'profiles')]
  // The real parser needs a kernel with AppArmor. This one lists only a profile that names no program.
  const parser = `#!/bin/sh\nsed -n 's/^profile \\([^ ]*\\) flags=\\(.*\\) {$/\\1 \\2/p' "$2" >${loaded}\n`
  await writeFile(join(folder, 'apparmor_parser'), parser, { mode: 0o755 })
  process.env['PATH'] = `${folder}:${path}`
  assert.deepEqual([await loadProfile(file, loaded), await loadProfile(file, loaded)], [true, false])
  await writeFile(loaded, 'bwrap (enforce)\n')
  assert.equal(await loadProfile(file, loaded), true)
  const unit = await readFile(new URL('../../../deploy/systemd/inxt-edge.service', import.meta.url), 'utf8')
  assert.equal(await readFile(loaded, 'utf8'), `${/^AppArmorProfile=-(.*)$/m.exec(unit)?.[1]} (unconfined)\n`)
})

test('a held lock of apt is waited for, and other errors are not', async t => {
  const [folder, path] = [await mkdtemp(join(tmpdir(), 'inxt-apt-')), process.env['PATH']]
  t.after(() => rm(folder, { recursive: true }))
  t.after(() => void (process.env['PATH'] = path))
  const script = [
    '#!/bin/sh',
    'echo $1 >>$0.calls',
    '[ -e $0.$1 ] || { : >$0.$1; echo "E: Could not get lock /var/lib/dpkg/lock" >&2; exit 100; }',
    '[ "$4" != unknown ] || { echo "E: Unable to locate package $4" >&2; exit 100; }',
  ]
  await writeFile(join(folder, 'apt-get'), script.join('\n'), { mode: 0o755 })
  process.env['PATH'] = folder
  assert.equal(await installPackages(['bubblewrap']), undefined)
  assert.equal(await installPackages(['unknown']), 'E: Unable to locate package unknown')
  assert.equal(
    await readFile(join(folder, 'apt-get.calls'), 'utf8'),
    'update\nupdate\ninstall\ninstall\ninstall\n',
  )
})
