// The push or pipeline that a CI job belongs to. It stays the same when the job is repeated.

import * as v from 'valibot'
import { withoutFault } from '../../base/fault.ts'
import { readJson } from '../../base/io/file.ts'

export interface JobTrigger {
  /** In ms since the epoch. */
  readonly at: number
  /** Where the branch was before the push. */
  readonly before: string | undefined
}

const githubEvent = v.object({
  before: v.optional(v.string()),
  // The event of a push has seconds since the epoch. Other events have the date of the last push.
  repository: v.object({ pushed_at: v.union([v.number(), v.string()]) }),
})

/** Returns undefined outside GitHub and GitLab, and if the job was triggered for another commit. */
export async function jobTrigger(commit: string | undefined): Promise<JobTrigger | undefined> {
  if (commit === undefined) return undefined
  const { CI_COMMIT_SHA, CI_PIPELINE_CREATED_AT = '', CI_COMMIT_BEFORE_SHA } = process.env
  if (commit === CI_COMMIT_SHA) return triggerAt(Date.parse(CI_PIPELINE_CREATED_AT), CI_COMMIT_BEFORE_SHA)
  const { GITHUB_SHA, GITHUB_EVENT_PATH, GITHUB_RUN_ATTEMPT } = process.env
  if (commit !== GITHUB_SHA || !GITHUB_EVENT_PATH) return undefined
  const event = await readJson(GITHUB_EVENT_PATH).catch(withoutFault)
  if (!v.is(githubEvent, event)) return undefined
  const pushedAt = event.repository.pushed_at
  if (typeof pushedAt === 'number') return triggerAt(pushedAt * 1000, event.before)
  // Two saves in a CMS have the same last push, so their first attempts are ordered by their own starts.
  return Number(GITHUB_RUN_ATTEMPT) > 1 ? triggerAt(Date.parse(pushedAt), undefined) : undefined
}

function triggerAt(at: number, before: string | undefined): JobTrigger | undefined {
  return Number.isSafeInteger(at) ? { at, before } : undefined
}
