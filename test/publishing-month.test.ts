// A month of two people and a CI, with real git, builds and checks (docs/publishing/checks.md). Only the network is
// replaced, by a list of versions. Each change leaves a file in changes/, which tells what a publication would lose.
// People also save files into the output, before and during builds, and none of them may ever be lost.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { isFault } from '../base/fault.ts'
import { seededRandom } from '../base/random.ts'
import { PendingBuild } from '../cli/pending-build.ts'
import { runBuild } from '../cli/run-build.ts'
import { passGate } from '../client/gate/gate.ts'
import { inspectFolder } from '../client/gate/inspect-folder.ts'
import { findOlderCommit } from '../client/gate/older-commit.ts'
import { notePublished } from '../client/gate/published-here.ts'
import { commit, gitIn, write } from '../client/gate/testing-repository.ts'
import { gitSource } from '../client/project/git-source.ts'
import { jobTrigger } from '../client/project/job-trigger.ts'
import { filesIn as pathsIn } from '../client/project/output-files.ts'
import { Project } from '../client/project/project.ts'
import { contenthashOf } from '../client/publish/point-name.ts'
import { cidOf, formatCid, rawCodec } from '../content/dag/cid.ts'
import { scanFolder } from '../content/io/scan-folder.ts'
import { keptVersionsMax, type NotedVersion } from '../registry-contract/signed/noted-versions.ts'
import { temporaryFolder } from './harness/place.ts'

for (const name of ['CI', 'TF_BUILD', 'JENKINS_URL']) delete process.env[name]
// Each build holds the lock of its output until the process exits.
process.setMaxListeners(0)

/** Like many generators, it deletes nothing. Its second step indexes whatever lies in the output. */
const build =
  'mkdir -p dist && cp posts/* dist && cat changes/* > dist/log.txt && ls dist/*.html > dist/search.txt'

interface Clone {
  readonly folder: string
  /** Changes that its user has had, or that the push of a job has removed. */
  readonly seen: Set<string>
  readonly variables?: Record<string, string>
}

const changesIn = ({ folder }: Clone): string[] => readdirSync(join(folder, 'changes'))
const filesIn = (folder: string): string[] =>
  (existsSync(folder) ? readdirSync(folder) : [])
    .filter(name => !name.startsWith('.'))
    .map(name => `${name} ${readFileSync(join(folder, name))}`)

class Month {
  readonly outcomes = { live: 0, stopped: 0 }
  readonly people: Clone[]
  service: 'github' | 'gitlab' = 'github'
  readonly #top: string
  #count = 0
  #versions: NotedVersion[] = []
  #live = { contenthash: '0x', startedAt: 0, changes: [] as string[] }
  #previous = this.#live
  /** Commits that a rollback has taken back. */
  readonly #withdrawn = new Set<string | undefined>()
  /** Texts of the files that people have saved into an output. */
  readonly saved: string[] = []

  constructor(top: string) {
    this.#top = top
    const first = join(top, 'first')
    commit(first, { '.gitignore': 'dist', 'posts/index.html': 'Blog', 'changes/0': '0\n' })
    gitIn(top, ['clone', '--bare', first, 'origin'])
    this.people = [this.#clone(), this.#clone()]
  }

  /** Each call takes a second. */
  #now(): number {
    return ++this.#count * 1000
  }

  #clone(...options: string[]): Clone {
    const folder = join(this.#top, `clone-${++this.#count}`)
    gitIn(this.#top, ['clone', ...options, `file://${this.#top}/origin`, folder])
    return { folder, seen: new Set() }
  }

  git(clone: Clone, args: string): string {
    const output = gitIn(clone.folder, args.split(' '))
    for (const change of changesIn(clone)) clone.seen.add(change)
    return output
  }

  change(clone: Clone, kind: 'post' | 'delete' | 'amend' = 'post'): void {
    const id = ++this.#count
    const old = readdirSync(join(clone.folder, 'posts')).find(name => name !== 'index.html')
    if (kind === 'delete' && old) rmSync(join(clone.folder, 'posts', old))
    else write(clone.folder, { [`posts/${id}.html`]: `Post ${id}` })
    write(clone.folder, { [`changes/${id}`]: `${id}\n` })
    this.git(clone, 'add --all')
    this.git(clone, `commit --no-gpg-sign -m ${id}${kind === 'amend' ? ' --amend' : ''}`)
  }

  /** Returns the job that the push starts. */
  push(clone: Clone, ...cloneOptions: string[]): Clone {
    const before = this.git(clone, 'rev-parse origin/main')
    const had = this.git(clone, `ls-tree --name-only ${before}:changes`).split('\n')
    this.git(clone, 'push --force-with-lease origin main')
    const [hash, at] = [this.git(clone, 'rev-parse HEAD'), this.#now()]
    write(this.#top, { [`event-${at}`]: JSON.stringify({ before, repository: { pushed_at: at / 1000 } }) })
    const variables = {
      github: { GITHUB_SHA: hash, GITHUB_EVENT_PATH: join(this.#top, `event-${at}`) },
      gitlab: {
        CI_COMMIT_SHA: hash,
        CI_COMMIT_BEFORE_SHA: before,
        CI_PIPELINE_CREATED_AT: new Date(at).toISOString(),
      },
    }[this.service]
    return { ...this.#clone(...cloneOptions), seen: new Set(had), variables: { CI: 'true', ...variables } }
  }

  rollBack(): void {
    const [bad, good, ...earlier] = this.#versions
    this.#withdrawn.add(bad!.commit)
    this.#versions = [good!, bad!, ...earlier]
    this.#live = { ...this.#previous, startedAt: this.#now() }
  }

  /** Returns a shell command that saves a new text as `name` in the output. */
  #saving(name = `menu-${this.#count}.pdf`): string {
    this.saved.push(`saved ${++this.#count}\n`)
    return `mkdir -p dist && echo saved ${this.#count} > dist/${name}`
  }

  save({ folder }: Clone, name?: string): void {
    // A second edit would itself replace the first.
    const isEdited = filesIn(join(folder, 'dist')).some(file => file.startsWith(`${name} saved`))
    if (!isEdited) execFileSync('sh', ['-c', this.#saving(name)], { cwd: folder })
  }

  /** Somebody saves a file while a build runs that then fails, or that belongs to a dry run. */
  async buildInVain(clone: Clone, end: 'false' | 'true'): Promise<void> {
    const { folder } = clone
    const output = join(folder, 'dist')
    const before = filesIn(output)
    {
      await using pending = new PendingBuild()
      const command = `${build} && ${this.#saving()} && ${end}`
      const building = runBuild(await Project.open(folder, {}), command, {
        folder: output,
        keepOutput: false,
        pending,
      })
      await (end === 'true' ? building : assert.rejects(building, { code: 'build/failed' }))
    }
    assert.deepEqual(filesIn(output), before)
  }

  assertNothingLost(): void {
    const folders = this.people.flatMap(({ folder }) => [
      join(folder, 'dist'),
      join(folder, '.git/inxt-stash'),
    ])
    const texts = folders.flatMap(top => pathsIn(top).map(path => readFileSync(join(top, path), 'utf8')))
    assert.deepEqual(
      this.saved.filter(text => !texts.includes(text)),
      [],
      'local files were lost',
    )
    for (const { folder } of this.people)
      assert.match(gitIn(folder, ['status', '--porcelain', '--ignored']), /^(!! dist\/)?$/)
  }

  /** Builds, and returns the rest of the publication. */
  async start(clone: Clone, pending?: PendingBuild): Promise<() => Promise<void>> {
    const { folder } = clone
    const began = { startedAt: this.#now(), liveBeforeBuild: this.#live.contenthash }
    await runBuild(await Project.open(folder, {}), build, {
      folder: join(folder, 'dist'),
      keepOutput: false,
      pending,
    })
    return async () => {
      Object.assign(process.env, clone.variables)
      try {
        await this.#finish(clone, began, pending)
      } finally {
        for (const name in clone.variables) delete process.env[name]
      }
    }
  }

  async publish(clone: Clone): Promise<void> {
    const output = join(clone.folder, 'dist')
    const [before, { stopped }] = [filesIn(output), this.outcomes]
    const pending = new PendingBuild()
    await (await this.start(clone, pending))()
    const isStopped = this.outcomes.stopped > stopped
    await pending.settle(isStopped ? 'undo' : 'keep')
    if (isStopped) assert.deepEqual(filesIn(output), before)
  }

  async #finish(
    clone: Clone,
    began: { startedAt: number; liveBeforeBuild: string },
    pending?: PendingBuild,
  ): Promise<void> {
    const { folder } = clone
    const output = join(folder, 'dist')
    const [files, changes, live] = [filesIn(output), changesIn(clone), this.#live]
    const cid = cidOf(rawCodec, Buffer.from(files.join('\n')))
    const version = { root: formatCid(cid), commit: (await gitSource(folder)).commit! }
    const site = {
      name: 'blog',
      contenthash: live.contenthash,
      notes: async () => [{ at: live.startedAt, isPreview: false, versions: this.#versions, signature: '' }],
      publisher: async () => ({ name: 'a colleague', isKey: false, isOwn: false }),
    }
    const lost = live.changes.filter(change => !changes.includes(change) && !clone.seen.has(change))
    if (this.#withdrawn.has(version.commit)) lost.push('the rollback')
    try {
      const flaws = await inspectFolder(output, await scanFolder(output, {}), {
        leftovers: pending?.leftovers,
      })
      const older = await findOlderCommit(site, { ...version, ...began }, folder)
      await passGate([...flaws, ...older], { onWarning: assert.fail })
    } catch (error) {
      if (!isFault(error)) throw error
      assert.notDeepEqual(lost, [], `stopped without a loss: ${error.message}`)
      this.outcomes.stopped++
      return
    }
    assert.deepEqual(lost, [], 'changes were lost')
    assert.deepEqual(files, this.#cleanBuild(folder, version.commit))
    await notePublished(folder, site.name, version)
    this.#versions = [version, ...this.#versions.filter(({ root }) => root !== version.root)].slice(
      0,
      keptVersionsMax,
    )
    const startedAt = Math.max((await jobTrigger(version.commit))?.at ?? began.startedAt, live.startedAt)
    this.#previous = live
    this.#live = { contenthash: contenthashOf(cid), startedAt, changes }
    this.outcomes.live++
  }

  #cleanBuild(repository: string, hash: string): string[] {
    const cwd = join(this.#top, `clean-${++this.#count}`)
    mkdirSync(cwd)
    execFileSync('sh', ['-c', `git -C "$0" archive ${hash} | tar -x && ${build}`, repository], { cwd })
    return filesIn(join(cwd, 'dist'))
  }
}

/** Each day begins with a pull by `one`, and ends with everything pushed and live. */
const days: Record<string, (month: Month, one: Clone, other: Clone) => Promise<void>> = {
  async 'a post is deleted'(month, one) {
    await month.publish(one)
    month.change(one, 'delete')
    await month.publish(one)
    await month.publish(month.push(one))
  },
  async 'one branch is built and dropped, and another merged'(month, one) {
    for (const branch of ['dropped', 'merged']) {
      month.git(one, `checkout -B ${branch} main`)
      month.change(one)
      await month.start(one)
    }
    month.git(one, 'checkout main')
    month.git(one, 'merge --no-ff --no-gpg-sign --no-edit merged')
    await month.publish(one)
    await month.publish(month.push(one, '--depth=1'))
  },
  async 'somebody forgets to pull, and then rebases'(month, one, other) {
    month.change(one)
    await month.publish(one)
    month.change(other)
    await month.publish(other)
    await month.publish(month.push(one))
    month.git(other, 'pull --rebase')
    await month.publish(other)
    await month.publish(month.push(other))
  },
  async 'a live commit is amended'(month, one) {
    month.change(one)
    await month.publish(month.push(one))
    month.change(one, 'amend')
    await month.publish(one)
    await month.publish(month.push(one))
  },
  async 'a forced push removes a live commit'(month, one) {
    month.change(one)
    await month.publish(month.push(one))
    month.git(one, 'reset --hard HEAD~')
    await month.publish(month.push(one))
  },
  async 'the later of two shallow jobs finishes last'(month, one) {
    month.change(one)
    const earlier = await month.start(month.push(one, '--depth=1'))
    month.change(one)
    month.change(one, 'delete')
    const later = await month.start(month.push(one, '--depth=1'))
    await earlier()
    await later()
  },
  async 'the later of two shallow jobs finishes first'(month, one) {
    month.change(one)
    const earlier = await month.start(month.push(one, '--depth=1'))
    month.change(one)
    await month.publish(month.push(one, '--depth=1'))
    await earlier()
  },
  async 'an old job is repeated'(month, one) {
    month.change(one)
    const job = month.push(one, '--depth=1')
    await month.publish(job)
    month.change(one)
    await month.publish(month.push(one))
    await month.publish(job)
  },
  async 'a shallow job fails, and is repeated after a newer one'(month, one) {
    month.change(one)
    const failed = month.push(one, '--depth=1')
    month.change(one)
    await month.publish(month.push(one, '--depth=1'))
    await month.publish(failed)
  },
  async 'two shallow jobs fail, and the last one is repeated'(month, one) {
    month.change(one)
    month.push(one)
    month.change(one)
    const failed = month.push(one, '--depth=1')
    await month.start(failed)
    await month.publish(failed)
  },
  async 'a shallow job with two commits is repeated after a rollback'(month, one) {
    month.change(one)
    month.change(one)
    await repeatAfterRollback(month, one, month.push(one, '--depth=1'))
  },
  async 'the job of a forced push is repeated after a rollback'(month, one) {
    month.change(one)
    await month.publish(month.push(one))
    month.change(one, 'amend')
    await repeatAfterRollback(month, one, month.push(one))
  },
}

async function repeatAfterRollback(month: Month, one: Clone, job: Clone): Promise<void> {
  await month.publish(job)
  month.rollBack()
  await month.publish(job)
  month.change(one)
  // A job does not know that an amended commit, which is live again, was in its branch.
  await month.publish(one)
  await month.publish(month.push(one))
}

test('for a month, each live version is a clean build, only losses are stopped, and no local file is lost', async t => {
  // Each build announces its command and the files that it removes.
  t.mock.method(process.stderr, 'write', () => true)
  await using stack = new AsyncDisposableStack()
  const month = new Month(await temporaryFolder('month', stack))
  const random = seededRandom(1)
  const names = Object.keys(days)
  let week: string[] = []
  for (let day = 1; day <= 24; day++) {
    if (week.length === 0) week = [...names]
    month.service = day <= names.length ? 'github' : 'gitlab'
    const [name] = week.splice(Math.floor(random.next() * week.length), 1)
    const [one, other] = random.next() < 0.5 ? month.people : month.people.toReversed()
    await t.test(`working day ${day}, ${month.service}: ${name}`, async () => {
      month.git(one!, 'pull --rebase')
      if (existsSync(join(one!.folder, 'dist'))) month.save(one!, day % 2 === 0 ? 'index.html' : undefined)
      await month.buildInVain(one!, day % 3 === 0 ? 'false' : 'true')
      await days[name!]!(month, one!, other!)
      month.assertNothingLost()
    })
  }
  assert.ok(month.saved.length >= 40)
  assert.ok(month.outcomes.live >= 40 && month.outcomes.stopped >= 12, JSON.stringify(month.outcomes))
})
