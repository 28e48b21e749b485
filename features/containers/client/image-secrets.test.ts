import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import { gzipSync, zstdCompressSync } from 'node:zlib'
import tar from 'tar-stream'
import { writeWhole } from '../../../base/io/file.ts'
import { privateChainIds } from '../../../registry-contract/deployment/known-chains.ts'
import { findImageSecrets } from './image-secrets.ts'
import { readProject, withImageDefault } from './project.ts'

type Files = Readonly<Record<string, string | Buffer>>

const secrets = { '.env': 'A=secret', 'web/.env': 'B=secret', 'live.env': 'C=secret', pin: '1\n', empty: '' }
const composeText = `
services: { web: { build: web, ports: ["80"], env_file: [empty, { path: ./live.env }] } }
secrets: { pin: { file: pin }, absent: { file: absent } }
`

function archiveOf(files: Files): Promise<Buffer> {
  const archive = tar.pack()
  for (const [name, content] of Object.entries(files)) archive.entry({ name }, content)
  archive.finalize()
  return buffer(archive as AsyncIterable<Uint8Array>)
}

async function find(layer: Buffer, image = 'oci:image', options = '') {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-image-'))
  const blobs = { 'image/index.json': '{}'.padEnd(200_000), 'image/empty': '', 'image/blobs/layer': layer }
  const files = {
    ...secrets,
    ...blobs,
    'image.tar': await archiveOf(blobs),
    'compose.yaml': composeText + options,
  }
  for (const [path, content] of Object.entries(files))
    await writeWhole(join(folder.path, path), content, { folder: 0o755 })
  const project = await readProject(join(folder.path, 'compose.yaml'))
  return (await findImageSecrets(project, folder.path, [{ name: 'web', image }])).flatMap(one => one.paths)
}

test('secret files are found in each format of an image, and a cut layer is an error', async () => {
  const layer = await archiveOf({ program: randomBytes(500_000), ...secrets })
  for (const image of ['oci:image', 'docker-archive:image.tar']) {
    for (const blob of [layer, gzipSync(layer), zstdCompressSync(layer)]) {
      assert.deepEqual(await find(blob, image), ['.env', 'live.env', 'pin', 'web/.env'])
      await assert.rejects(find(blob.subarray(0, 300_000), image), /the image cannot be read/)
    }
  }
  assert.deepEqual(await find(await archiveOf({ 'etc/settings': 'C=secret' })), ['live.env'])
})

test('templates, namesakes, chance and encrypted images raise no alarm', async () => {
  const harmless = { '.env.example': 'A=secret', 'live.env': 'C=public', format: '1\n', empty: '' }
  assert.deepEqual(await find(await archiveOf(harmless)), [])
  assert.deepEqual(await find(await archiveOf(secrets), 'oci:image', 'x-inxt: { private-images: true }'), [])
})

test('images are encrypted on an open network, unless the Compose file says otherwise', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-image-'))
  const file = join(folder.path, 'compose.yaml')
  const [open, own] = [8453, privateChainIds.first]
  for (const [options, chainId, expected] of [
    ['{}', open, true],
    ['{ private-images: false }', open, false],
    ['{}', own, false],
    ['{ private-images: true }', own, true],
  ] as const) {
    await writeWhole(file, `services: { web: { image: nginx, ports: ["80"] } }\nx-inxt: ${options}\n`)
    const { compose } = withImageDefault(await readProject(file), { chainId })
    assert.equal(compose.hasPrivateImages, expected, `${options} ${chainId}`)
  }
})
