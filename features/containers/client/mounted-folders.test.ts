import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { after, test } from 'node:test'
import { createSteps } from '../../../client/operations/progress.ts'
import type { Application } from '../service/application.ts'
import { volumeNameFor } from '../service/compose/compose-mounts.ts'
import { findFolderVolumes } from './mounted-folders.ts'
import { packServices } from './pack-services.ts'
import { readProject } from './project.ts'

const folder = await mkdtemp(join(tmpdir(), 'inxt-folders-'))
after(() => rm(folder, { recursive: true }))
for (const path of ['data/.gitkeep', 'uploads/a.png', 'images/.keep']) {
  await mkdir(dirname(join(folder, path)), { recursive: true })
  await writeFile(join(folder, path), '')
}

/** Each list has the mounts of one service. */
async function pack(mounts: string[][], options = {}, before?: Application) {
  const file = join(folder, 'compose.yaml')
  const all = mounts.map((volumes, i) => [`s${i}`, { image: 'a', ports: [80], volumes }])
  await writeFile(file, JSON.stringify({ services: Object.fromEntries(all), 'x-inxt': options }))
  const project = await readProject(file)
  return packServices({
    ...project,
    folderVolumes: await findFolderVolumes(project, before),
    architecture: '',
    folder,
    steps: createSteps(),
    warn() {},
    nameImage: () => 'a',
  })
}

test('a folder with only .gitkeep is a volume, also for a service that only reads it', async () => {
  const [writer, reader] = await pack([['./data:/data'], ['./data/:/in:ro']])
  const name = volumeNameFor('data')
  assert.deepEqual(
    [writer!.volumes, writer!.copies, writer!.seeds],
    [[{ name, path: '/data' }], [], undefined],
  )
  assert.deepEqual([reader!.volumes, reader!.copies], [[{ name, path: '/in', isReadOnly: true }], []])
  await assert.rejects(
    pack([['./data:/data']], { count: 2 }),
    /data would be a volume, which needs x-inxt.count 1/,
  )
})

test('a writable folder with files is refused until the owner chooses', async () => {
  const mounts = [['./uploads:/files']]
  await assert.rejects(pack(mounts), {
    message: /^services.s0.volumes: it can write to .\/uploads/,
    hint: /:ro.*folders: \{ .\/uploads: volume \}.*"copy"/,
  })
  const name = volumeNameFor('uploads')
  assert.partialDeepStrictEqual(await pack(mounts, { folders: { uploads: 'volume' } }), [
    { volumes: [{ name, path: '/files' }], seeds: [{ entry: 0, volume: name }] },
  ])
  assert.partialDeepStrictEqual(await pack(mounts, { folders: { './uploads': 'copy' } }), [
    { copies: [{ path: '/files', isReadOnly: false }] },
  ])
  for (const mount of ['./uploads:/files:ro', './uploads:/docker-entrypoint-initdb.d'])
    assert.partialDeepStrictEqual(await pack([[mount]]), [{ copies: [{ isReadOnly: true }] }])
  const before = { services: [{ volumes: [{ name }] }] } as unknown as Application
  assert.deepEqual(
    (await pack(mounts, {}, before))[0]!.volumes,
    [{ name, path: '/files' }],
    'a local run filled it',
  )
  await assert.rejects(pack([[]], { folders: { './typo': 'copy' } }), /no service can write to .\/typo/)
  await assert.rejects(pack(mounts, { folders: { './uploads': 'keep' } }), /folders: it must be/)
})

test('a writable file is refused until it is read-only or a copy', async () => {
  const mount = './uploads/a.png:/data/a.png'
  await assert.rejects(pack([[mount]]), { message: /can write to .\/uploads\/a.png/, hint: /reads the file/ })
  await assert.rejects(pack([[mount]], { folders: { './uploads/a.png': 'volume' } }), {
    message: /is not a folder/,
    hint: /move the file into a folder/,
  })
  assert.partialDeepStrictEqual(await pack([[`${mount}:ro`]]), [{ copies: [{ isReadOnly: true }] }])
  assert.partialDeepStrictEqual(await pack([[mount]], { folders: { './uploads/a.png': 'copy' } }), [
    { copies: [{ isReadOnly: false }] },
  ])
})

test('an anonymous volume on several machines is refused until it is a copy', async () => {
  await assert.rejects(pack([['/data']], { count: 2 }), /\/data is a volume, which needs x-inxt.count 1/)
  assert.deepEqual((await pack([['/data']], { count: 2, folders: { '/data': 'copy' } }))[0]!.volumes, [])
})
