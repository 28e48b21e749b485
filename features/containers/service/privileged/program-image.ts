// Packs a program of this machine as a container image, which needs no registry.

import { cp, mkdir, symlink, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { withoutFault } from '../../../../base/fault.ts'
import { runTool } from '../io/run-tool.ts'

/**
 * Writes `image.tar` into `root` as `docker save` does, and returns its path. The image has the program and its
 * `aliases` in /bin. The same program gives the same image ID. Fault app/failed.
 */
export async function writeProgramImage(
  root: string,
  program: string,
  aliases: readonly string[] = [],
): Promise<string> {
  const files = join(root, 'files')
  const parts = join(root, 'parts')
  const name = basename(program)
  await mkdir(parts)
  await cp(program, join(files, 'bin', name), { dereference: true })
  // ldd fails for a static program.
  const libraries = (await runTool('ldd', program).catch(withoutFault))?.match(/\/\S+/g) ?? []
  for (const path of libraries) await cp(path, join(files, path), { dereference: true })
  for (const alias of aliases) await symlink(name, join(files, 'bin', alias))
  const fixed = ['--sort=name', '--mtime=@0', '--owner=0', '--group=0']
  await runTool('tar', '-C', files, ...fixed, '-cf', join(parts, 'layer.tar'), '.')
  const layer = (await runTool('sha256sum', join(parts, 'layer.tar'))).slice(0, 64)
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch
  const config = { architecture, os: 'linux', rootfs: { type: 'layers', diff_ids: [`sha256:${layer}`] } }
  await writeFile(join(parts, 'config.json'), JSON.stringify(config))
  await writeFile(join(parts, 'manifest.json'), '[{"Config":"config.json","Layers":["layer.tar"]}]')
  await runTool('tar', '-C', parts, '-cf', join(root, 'image.tar'), '.')
  return join(root, 'image.tar')
}
