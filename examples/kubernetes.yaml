# Each night a suite on a Kubernetes cluster, in four parts that run at once: one indexed job.
#
#   raftcheck init --suite --system store.yaml > nightly.yaml    # search: true, budget: 1h
#   kubectl create configmap raftcheck --from-file=nightly.yaml --from-file=store.yaml
#   kubectl apply -f examples/kubernetes.yaml
#   kubectl create job --from=cronjob/raftcheck raftcheck-manual   # a night by hand, while no other runs
#
# Build the image from these lines, and add the programs that the two files name:
#
#   FROM golang:1.26
#   RUN go install github.com/raftcheck/raftcheck/cmd/raftcheck@latest
#
# Several pods must be able to write to the volume raftcheck. It needs room for four times the size
# under retention in nightly.yaml, and for one more night. Afterwards, wherever it is
# mounted, this makes one page, one junit.xml and one exit code of the parts:
#
#   raftcheck suite merge /store/part-*
#
# Before a release, run the gate in one such pod:
#
#   raftcheck compare /builds/last-good /builds/candidate --system /suite/store.yaml \
#     --runtime local --runs-dir /store/gate --search --budget 1h
apiVersion: batch/v1
kind: CronJob
metadata:
  name: raftcheck
spec:
  schedule: "17 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      completionMode: Indexed
      completions: 4
      parallelism: 4
      backoffLimitPerIndex: 0 # a part that found something is not repeated, nor does it end the others
      template:
        spec:
          restartPolicy: Never
          activeDeadlineSeconds: 4800 # more than the budget
          terminationGracePeriodSeconds: 120 # what is under way is healed, judged and saved
          containers:
            - name: raftcheck
              image: registry.example/raftcheck:latest
              command: [sh, -c]
              args: # without exec the shell is process 1, and does not pass SIGTERM on
                - >-
                  exec raftcheck suite /suite/nightly.yaml --runtime local
                  --seed "$(echo "$JOB" | cksum | cut -d' ' -f1)"
                  --shard "$((JOB_COMPLETION_INDEX + 1))/4"
                  --runs-dir "/store/part-$JOB_COMPLETION_INDEX" --keep-last 50
              env:
                - name: JOB # the same for all parts, and different for each job, scheduled or not
                  valueFrom:
                    fieldRef:
                      fieldPath: metadata.labels['batch.kubernetes.io/controller-uid']
              securityContext:
                privileged: true # for /dev/fuse and /dev/net/tun, and control groups of its own
              resources:
                requests: {cpu: "2", memory: 4Gi}
              volumeMounts:
                - {name: suite, mountPath: /suite}
                - {name: store, mountPath: /store}
          volumes:
            - name: suite
              configMap: {name: raftcheck}
            - name: store
              persistentVolumeClaim: {claimName: raftcheck}
