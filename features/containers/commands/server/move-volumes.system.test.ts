import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { chown, mkdir, mkdtempDisposable, readFile, rename, stat, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { giveToOwner } from '../../../../cli/commands/edge/server-files.ts'
import { moveDisks } from './move-volumes.ts'

const skip = process.getuid?.() !== 0 && 'needs root'

/** /dev/shm is another file system. */
for (const parent of [tmpdir(), '/dev/shm'])
  test(`only disks of root move to ${parent}, and overwrite nothing`, { skip }, async () => {
    await using data = await mkdtempDisposable(join(tmpdir(), 'inxt-move-'))
    await using target = await mkdtempDisposable(join(parent, 'inxt-move-'))
    const volumes = join(data.path, 'hosting', 'volumes')
    const [from, to] = [join(volumes, 'shop'), join(target.path, 'volumes', 'shop')]
    const move = () => moveDisks(data.path, target.path)
    await mkdir(from, { recursive: true })
    for (const name of ['disk.img', 'copies.json', 'vote.json']) await writeFile(join(from, name), name)
    await chown(join(from, 'disk.img'), 1000, 1000)
    await assert.rejects(move(), /not a root-owned file/)
    await chown(join(from, 'disk.img'), 0, 0)
    await chown(join(data.path, 'hosting'), 1000, 1000)
    await assert.rejects(move(), /in a root-owned folder/)
    await chown(join(data.path, 'hosting'), 0, 0)
    await rename(volumes, `${volumes}.real`)
    await symlink(`${volumes}.real`, volumes)
    await assert.rejects(move(), /has a link/)
    await rename(volumes, `${volumes}.link`)
    await rename(`${volumes}.real`, volumes)
    await move()
    for (const name of ['disk.img', 'copies.json']) {
      assert.equal(await readFile(join(to, name), 'utf8'), name)
      assert.ok(!existsSync(join(from, name)))
    }
    assert.ok(existsSync(join(from, 'vote.json')))
    await writeFile(join(from, 'disk.img'), 'another')
    await assert.rejects(move(), /both .* exist/)
  })

test('the set-up follows no link in the folder of an edge without root', { skip }, async () => {
  await using root = await mkdtempDisposable(join(tmpdir(), 'inxt-links-'))
  const [data, other] = [join(root.path, 'data'), join(root.path, 'other')]
  const [own, file] = [join(data, 'hosting'), join(other, 'file')]
  for (const folder of [own, other]) await mkdir(folder, { recursive: true })
  for (const path of [file, join(own, 'store'), join(data, 'identity.pem')]) await writeFile(path, 'kept')
  await symlink(other, join(data, 'chain'))
  await symlink(file, join(own, 'containers.conf'))
  for (const folder of [data, own]) await chown(folder, 1000, 1000)
  await giveToOwner({ data, config: '' }, false)
  await moveDisks(data, join(root.path, 'target'))
  assert.equal((await stat(join(data, 'identity.pem'))).uid, 1000)
  assert.deepEqual([(await stat(other)).uid, (await stat(file)).uid], [0, 0])
  assert.equal(await readFile(file, 'utf8'), 'kept')
})
