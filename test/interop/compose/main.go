// Prints each service's environment as JSON, using docker compose's own library. Usage: `services FOLDER`.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"

	"github.com/compose-spec/compose-go/v2/cli"
)

func main() {
	err := os.Chdir(os.Args[1])
	if err == nil {
		err = show()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func show() error {
	// As in `docker compose`, this folder's .env selects the compose files, and the .env next to the first compose file
	// adds more variables.
	options, err := cli.NewProjectOptions(nil,
		cli.WithName("hub"),
		cli.WithEnvFiles(),
		cli.WithDotEnv,
		cli.WithConfigFileEnv,
		cli.WithDefaultConfigPath,
		cli.WithEnvFiles(),
		cli.WithDotEnv,
	)
	if err != nil {
		return err
	}
	project, err := options.LoadProject(context.Background())
	if err != nil {
		return err
	}
	services := map[string]map[string]*string{}
	for name, service := range project.Services {
		services[name] = service.Environment
	}
	return json.NewEncoder(os.Stdout).Encode(services)
}
