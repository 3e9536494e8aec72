# A patch for the StatefulSet: its pods keep their volumes but run no node, so that you can restore or repair the data.
# `kubectl apply -k .` undoes it. See docs/operations/kubernetes.md.
spec:
  template:
    spec:
      containers:
        - name: holdfast
          command: [sh, -c, "trap 'exit 0' TERM; sleep infinity & wait"]
          startupProbe: null
          livenessProbe: null
          readinessProbe: null
