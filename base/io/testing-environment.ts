// Changes the environment in tests. An assignment to `process.env` would not reach child processes.

/** Removes all other variables. Returns a function that restores the earlier ones. */
export function replaceEnvironment(variables: NodeJS.ProcessEnv): () => void {
  const before = { ...process.env }
  for (const name of Object.keys(before)) if (variables[name] === undefined) delete process.env[name]
  for (const [name, value] of Object.entries(variables)) if (value !== undefined) process.env[name] = value
  return () => void replaceEnvironment(before)
}
