// The options of a container's tmpfs mount (tmpfs(5)).

import * as v from 'valibot'

/** `suid` and `dev` are missing because no container gets them. */
export const tmpfsFlags = ['ro', 'exec', 'noexec'] as const

const whole = (min: number, max: number) =>
  v.optional(v.pipe(v.number(), v.integer(), v.minValue(min), v.maxValue(max)))

export const tmpfsOptions = v.strictObject({
  path: v.string(),
  sizeBytes: whole(1, 2 ** 50),
  mode: whole(0, 0o7777),
  uid: whole(0, 65_535),
  gid: whole(0, 65_535),
  flags: v.pipe(v.array(v.picklist(tmpfsFlags)), v.maxLength(tmpfsFlags.length), v.readonly()),
})
export type TmpfsOptions = v.InferOutput<typeof tmpfsOptions>
