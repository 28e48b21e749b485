// Follows the worked examples of the guides to publishing, in the order in which they build on each other.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { commit, write } from '../../client/gate/testing-repository.ts'
import type { Ran } from '../harness/processes.ts'
import { assertOutput, stepsIn } from '../manual/examples.ts'

export interface Publisher {
  readonly home: string
  /** Address and HTTP port of an edge of the private network `cdn.test`. */
  readonly edge: string
  /** Runs a line of a shell in `home`, as the member "ada". */
  run(line: string): Promise<Ran>
}

// The network has no certificates, and other tests use its site `mysite`.
const forNetwork = (command: string): string =>
  command.replaceAll('mysite', 'guided').replace(/https:(\S+)\.example\.org/, 'http:$1.test')
const forGuide = (output: string): string =>
  output.replaceAll('guided', 'mysite').replaceAll(/http:(\S+)\.test(:\d+)?/g, 'https:$1.example.org')

/** A command that takes longer than 30 seconds prints such lines. */
const progressLines = /^ {2}(Publishing|Promoting|Rolling) .*\n/gm

export async function followPublishingGuides({ home, edge, run }: Publisher): Promise<void> {
  const curl = `curl() { command curl --connect-to ::${edge} "$@"; }`
  async function follow(page: string, section: string, folder = '.'): Promise<void> {
    for (const step of await stepsIn(page, section)) {
      if (step.output === undefined) continue
      const { code, stdout, stderr } = await run(`${curl}; cd ${folder}; ${forNetwork(step.command)}`)
      assert.equal(code, /\berror"?:/.test(step.output) ? 1 : 0, `${step.command}\n${stdout}${stderr}`)
      assertOutput(
        step,
        forGuide(step.output.startsWith('error:') ? stderr : stdout.replaceAll(progressLines, '')),
      )
    }
  }

  await follow('publishing.md', 'Publish')
  await follow('publishing.md', 'Publish a change')
  write(home, { 'guided/index.html': '<h1>Hello again</h1>\n' })
  await follow('publishing/versions.md', 'Preview')
  await follow('publishing/versions.md', 'Earlier versions')
  await follow('publishing/sites.md', 'Redirect a page that has moved')
  const browser = 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0'
  await run(`${curl}; curl -A '${browser}' --referer https://news.example/ http://guided.cdn.test/`)
  await follow('publishing/rules.md', 'Add a rule')
  await follow('publishing/logs.md', 'Find out why a request failed')
  await follow('publishing/logs.md', 'Statistics')
  await follow('publishing/ci.md', 'JSON')
  await follow('publishing.md', 'Encrypted sites')

  commit(join(home, 'club'), { 'index.html': 'club', '.gitignore': '*.sql', 'club.sql': 'members' })
  await follow('publishing/checks.md', 'Git says what is private', 'club')
  await follow('publishing/ci.md', 'A workflow for GitHub or GitLab', 'club')
}
