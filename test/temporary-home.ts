// Gives a test run a home folder of its own, so that neither tests nor their programs write into the user's.

import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { join } from 'node:path'
import { testCache } from './tools.ts'

/** npm, micromamba and git find their registries and permissions in these. */
const settingsFiles = ['.npmrc', '.condarc', '.mambarc', '.gitconfig']

/** Changes the environment of this process. The folder is removed when the process ends. */
export function useTemporaryHome(): void {
  const home = mkdtempSync(join(tmpdir(), 'inxt-home-'))
  process.once('exit', () => rmSync(home, { recursive: true, force: true }))
  for (const name of settingsFiles)
    if (existsSync(join(homedir(), name))) symlinkSync(join(homedir(), name), join(home, name))
  // A link, because some tests run npm without its variables.
  const npmCache = join(testCache, 'npm')
  mkdirSync(npmCache, { recursive: true })
  symlinkSync(npmCache, join(home, '.npm'))
  for (const name of Object.keys(process.env))
    if (/^(npm_config_cache|XDG_\w+_HOME)$/i.test(name)) delete process.env[name]
  Object.assign(process.env, { HOME: home, MAMBA_ROOT_PREFIX: join(testCache, 'mamba') })
}
