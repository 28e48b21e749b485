// Progress of a long operation, reported to the caller's callback. The library prints nothing itself: the command line
// draws these events on the terminal, a web page may show them in any other way.

export interface ProgressEvent {
  /** Number shared by all events of one step. Steps may overlap. */
  readonly step: number
  /** English title, which may change while the step runs. */
  readonly title: string
  /** What a long step is doing, such as "uploading". The title describes its result. */
  readonly activity?: string
  readonly state: 'running' | 'done' | 'failed'
  /** Completed part of the step, from 0 to 1; undefined if its total is unknown. */
  readonly share?: number
}

export type OnProgress = (event: ProgressEvent) => void

type StepName = string | Pick<ProgressEvent, 'title' | 'activity'>

export interface Steps {
  /** Reports `action` as one step; `rename` changes its title. Errors are reported and rethrown. */
  step<T>(name: StepName, action: (rename: (title: string) => void) => Promise<T>): Promise<T>
  /** A step with a known total: `action` calls `advance` with the units that it has completed. */
  bar<T>(name: StepName, total: number, action: (advance: (units: number) => void) => Promise<T>): Promise<T>
  /** Reports a remark as a step that ends at once. */
  note(text: string): Promise<void>
}

const notePrefix = 'note: '

/** Returns the remark in the title of a step, or undefined for an ordinary step. */
export function noteIn(title: string): string | undefined {
  return title.startsWith(notePrefix) ? title.slice(notePrefix.length) : undefined
}

let steps = 0

export function createSteps(onProgress: OnProgress = () => {}): Steps {
  const run = async <T>(
    name: StepName,
    action: (update: (change: { title?: string; share?: number }) => void) => Promise<T>,
  ): Promise<T> => {
    const step = ++steps
    const first = typeof name === 'string' ? { title: name } : name
    let { title } = first
    const update = (change: { title?: string; share?: number }): void => {
      title = change.title ?? title
      onProgress({ step, ...first, title, state: 'running', ...change })
    }
    update({})
    try {
      const result = await action(update)
      onProgress({ step, title, state: 'done' })
      return result
    } catch (error) {
      onProgress({ step, title, state: 'failed' })
      throw error
    }
  }
  return {
    step: (name, action) => run(name, update => action(title => update({ title }))),
    note: text => run(notePrefix + text, async () => {}),
    bar: (name, total, action) =>
      run(name, update => {
        let completed = 0
        update({ share: 0 })
        return action(units => {
          completed += units
          update({ share: total === 0 ? 1 : Math.min(1, completed / total) })
        })
      }),
  }
}
