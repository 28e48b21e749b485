// An image of BusyBox for tests with real containers.

import { spawnSync } from 'node:child_process'
import { copyFile, mkdir, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { poll } from '../../../base/io/poll.ts'
import { isInstalled, runTool } from '../io/run-tool.ts'
import { containerProblem } from './container-podman.ts'

export const skip = (await containerProblem()) ?? (!isInstalled('busybox') && 'needs busybox')

export async function until<T>(find: () => Promise<T | undefined | false>): Promise<T> {
  const found = await poll({ withinMs: 120_000, pauseMs: 100 }, async () => (await find()) || undefined)
  if (found === undefined) throw new Error('not the case within two minutes')
  return found
}

/** Writes `image.tar` as `docker save` does, and returns its path. */
export async function writeImage(root: string): Promise<string> {
  const [files, parts] = [join(root, 'files'), join(root, 'parts')]
  await mkdir(join(files, 'bin'), { recursive: true })
  await mkdir(parts)
  await copyFile('/bin/busybox', join(files, 'bin', 'busybox'))
  const libraries = spawnSync('ldd', ['/bin/busybox'], { encoding: 'utf8' }).stdout.match(/\/\S+/g) ?? []
  if (libraries.length > 0) await runTool('cp', '--parents', '--dereference', ...libraries, files)
  for (const name of ['sh', 'cat', 'nc', 'sleep', 'dd']) await symlink('busybox', join(files, 'bin', name))
  await runTool('tar', '-C', files, '-cf', join(parts, 'layer.tar'), '.')
  const layer = (await runTool('sha256sum', join(parts, 'layer.tar'))).slice(0, 64)
  const architecture = process.arch === 'arm64' ? 'arm64' : 'amd64'
  const config = { architecture, os: 'linux', rootfs: { type: 'layers', diff_ids: [`sha256:${layer}`] } }
  await writeFile(join(parts, 'config.json'), JSON.stringify(config))
  await writeFile(join(parts, 'manifest.json'), '[{"Config":"config.json","Layers":["layer.tar"]}]')
  await runTool('tar', '-C', parts, '-cf', join(root, 'image.tar'), '.')
  return join(root, 'image.tar')
}
