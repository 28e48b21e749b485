import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmod, mkdtemp, readdir, realpath, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { test } from 'node:test'
import { write } from '../client/gate/testing-repository.ts'

test('Ctrl-C leaves no temporary configuration in the project', async t => {
  const top = await realpath(await mkdtemp(join(tmpdir(), 'inxt-interrupted-')))
  t.after(() => rm(top, { recursive: true }))
  write(top, {
    'manual/mkdocs.yml': 'site_name: Manual',
    'bin/mkdocs': '#!/bin/sh\ncat .inxt-mkdocs.yml && kill -INT 0',
  })
  await chmod(join(top, 'bin/mkdocs'), 0o755)
  const publication = `
    import { Project } from '${import.meta.resolve('../client/project/project.ts')}'
    import { runBuild } from '${import.meta.resolve('./run-build.ts')}'
    const url = 'https://manual.example.org'
    await runBuild(await Project.open('.', { url }), 'mkdocs build', { at: { url, siteUrl: url } })`
  const env = {
    ...process.env,
    XDG_CACHE_HOME: top,
    PATH: join(top, 'bin') + delimiter + process.env['PATH'],
  }
  const cwd = join(top, 'manual')
  const child = spawn(process.execPath, ['--input-type=module', '-e', publication], {
    cwd,
    env,
    detached: true,
  })
  const [printed, ending] = await Promise.all([child.stderr.toArray(), once(child, 'close')])
  assert.match(printed.join(''), /manual\.example\.org/)
  assert.deepEqual(ending, [null, 'SIGINT'])
  assert.deepEqual(await readdir(cwd), ['mkdocs.yml'])
})
