// Validates the files that the settings of hosting name.

export const fileChecks = {
  'hosting.kubeconfig': {
    async check(file: string): Promise<undefined> {
      const { ClusterApi } = await import('./service/io/cluster-api.ts')
      new ClusterApi(file).close()
    },
  },
  'hosting.registryAuth': {
    async check(file: string): Promise<undefined> {
      await (await import('./service/io/push-image.ts')).checkAuthFile(file)
    },
  },
}
