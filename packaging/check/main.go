// Command check validates the Dockerfiles, the Kubernetes manifests and the launchd property list. It uses
// the parsers of BuildKit and Kubernetes, and a plist library. If a file is invalid, it prints the errors and exits
// with status 1. It is a separate module because nothing else needs these parsers:
//
//	go run -C packaging/check .
package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"

	"github.com/moby/buildkit/frontend/dockerfile/instructions"
	"github.com/moby/buildkit/frontend/dockerfile/linter"
	"github.com/moby/buildkit/frontend/dockerfile/parser"
	"howett.net/plist"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/util/yaml"
)

func main() {
	status := 0
	for file, check := range map[string]func([]byte) error{
		"../container/Dockerfile":              checkDockerfile,
		"../kubernetes/tribune.yaml":           checkManifests,
		"../kubernetes/secure/tribune.yaml":    checkManifests,
		"../container/simctl.Dockerfile":       checkDockerfile,
		"../kubernetes/campaign/campaign.yaml": checkManifests,
		"../macos/tribune.plist":               checkPlist,
	} {
		text, err := os.ReadFile(file)
		if err == nil {
			err = check(text)
		}
		if err != nil {
			fmt.Fprintf(os.Stderr, "%s: %v\n", file, err)
			status = 1
		}
	}
	os.Exit(status)
}

// checkDockerfile parses a Dockerfile and applies the rules of BuildKit's linter that run during parsing.
func checkDockerfile(text []byte) error {
	parsed, err := parser.Parse(bytes.NewReader(text))
	if err != nil {
		return err
	}
	var errs []error
	rules := linter.New(&linter.Config{Warn: func(rule, _, _, message string, ranges []parser.Range) {
		errs = append(errs, fmt.Errorf("line %d: %s (%s)", ranges[0].Start.Line, message, rule))
	}})
	_, _, err = instructions.Parse(parsed.AST, rules)
	return errors.Join(append(errs, err)...)
}

// checkPlist parses a launchd property list. It accepts only the keys in known, each with the type of its
// value there.
func checkPlist(text []byte) error {
	known := map[string]any{
		"Label": "", "UserName": "", "StandardOutPath": "", "StandardErrorPath": "",
		"RunAtLoad": true, "ExitTimeOut": uint64(0), "EnvironmentVariables": map[string]any{},
		"ProgramArguments": []any{}, "KeepAlive": map[string]any{}, "SoftResourceLimits": map[string]any{},
	}
	var job map[string]any
	if _, err := plist.Unmarshal(text, &job); err != nil {
		return err
	}
	var errs []error
	for key, value := range job {
		if got, want := reflect.TypeOf(value), reflect.TypeOf(known[key]); got != want {
			errs = append(errs, fmt.Errorf("%s has type %v, want %v (<nil> means an unknown key)", key, got, want))
		}
	}
	return errors.Join(errs...)
}

// checkManifests decodes each document into the type of its kind, with an error for an unknown field or
// a wrong type. It checks the volume mounts of Jobs and workloads (StatefulSets, DaemonSets and Deployments), and that
// the selector of each workload, Service and PodDisruptionBudget matches the pods of exactly one workload.
func checkManifests(text []byte) error {
	scheme := runtime.NewScheme()
	groups := runtime.NewSchemeBuilder(appsv1.AddToScheme, batchv1.AddToScheme, corev1.AddToScheme, policyv1.AddToScheme)
	if err := groups.AddToScheme(scheme); err != nil {
		return err
	}
	decoder := serializer.NewCodecFactory(scheme, serializer.EnableStrict).UniversalDeserializer()
	documents := yaml.NewYAMLReader(bufio.NewReader(bytes.NewReader(text)))
	var errs []error
	var pods []corev1.PodTemplateSpec
	selectors := map[string]labels.Selector{}
	for {
		document, err := documents.Read()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		object, kind, err := decoder.Decode(document, nil, nil)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		var selector *metav1.LabelSelector
		var name string
		switch o := object.(type) {
		case *appsv1.StatefulSet:
			name, selector = o.Name, o.Spec.Selector
			errs = append(errs, checkMounts(o.Spec.Template.Spec, o.Spec.VolumeClaimTemplates))
			pods = append(pods, o.Spec.Template)
		case *appsv1.DaemonSet:
			name, selector = o.Name, o.Spec.Selector
			errs = append(errs, checkMounts(o.Spec.Template.Spec, nil))
			pods = append(pods, o.Spec.Template)
		case *appsv1.Deployment:
			name, selector = o.Name, o.Spec.Selector
			errs = append(errs, checkMounts(o.Spec.Template.Spec, nil))
			pods = append(pods, o.Spec.Template)
		case *batchv1.Job:
			errs = append(errs, checkMounts(o.Spec.Template.Spec, nil))
			continue // Kubernetes generates its selector
		case *policyv1.PodDisruptionBudget:
			name, selector = o.Name, o.Spec.Selector
		case *corev1.Service:
			name = o.Name
			selector = &metav1.LabelSelector{MatchLabels: o.Spec.Selector}
		default:
			continue
		}
		parsed, err := metav1.LabelSelectorAsSelector(selector)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s %s: selector: %w", kind.Kind, name, err))
			continue
		}
		selectors[kind.Kind+" "+name] = parsed
	}
	for object, selector := range selectors {
		n := 0
		for _, pod := range pods {
			if selector.Matches(labels.Set(pod.Labels)) {
				n++
			}
		}
		if n != 1 {
			errs = append(errs, fmt.Errorf("%s selects the pods of %d workloads, want 1", object, n))
		}
	}
	return errors.Join(errs...)
}

// checkMounts checks that a pod has the volumes that its containers mount.
func checkMounts(pod corev1.PodSpec, claims []corev1.PersistentVolumeClaim) error {
	volumes := map[string]bool{}
	for _, v := range pod.Volumes {
		volumes[v.Name] = true
	}
	for _, c := range claims {
		volumes[c.Name] = true
	}
	for _, c := range pod.Containers {
		for _, m := range c.VolumeMounts {
			if !volumes[m.Name] {
				return fmt.Errorf("container %s mounts the unknown volume %s", c.Name, m.Name)
			}
		}
	}
	return nil
}
