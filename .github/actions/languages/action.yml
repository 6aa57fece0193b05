name: languages
description: Puts the languages and Maven on the path, in the versions that CONTRIBUTING.md names
runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
    - shell: bash
      run: |
        folder=$RUNNER_TEMP/languages
        micromamba create -y -q -p "$folder" -c conda-forge openjdk=25 maven=3.10 "python=$(cat .python-version)" nodejs=26 go-nocgo=1.27
        echo "$folder/bin" >>"$GITHUB_PATH"
        echo "JAVA_HOME=$folder/lib/jvm" >>"$GITHUB_ENV"
